// Tested in test/integration/server/strict-setup.test.ts.
import { checkOptions, describeValue } from "@pipit/core/internal";
import { rules } from "./rules.ts";

/** The name of a safety rule that the server option `strict` can waive. */
export type RuleName = keyof typeof rules | "once-key";

/** Returns the names of the rules of the setup, and of the one rule for calls. */
function ruleNames(): RuleName[] {
  return [...(Object.keys(rules) as RuleName[]), "once-key"];
}

/** What to do instead of waiving a rule that always applies. */
const replacements: ReadonlyMap<unknown, string> = new Map([
  ["reply-store", "To keep replies in memory, pass replyStore: memoryReplyStore()"],
  ["gossip-keys", "If a firewall protects gossip without keys, pass allowPlaintext: true to gossipRegistry"],
  ["fail-closed", "Return an identity from authenticate to admit a client"],
  ["once-interceptors", "Skip once methods in an interceptor that retries, or that returns a fallback"],
  ["stream-expiry", "Open an expired stream again, or omit expiresAtMs"],
  ["nested-errors", "Catch the error of a nested call, or throw RpcError.forward(error)"],
  ["forward-metadata", "List the headers that may pass in the option replyMetadata of forward"],
  ["undefined-properties", "Send null to clear a field"],
  ["timeouts", "Send a deadline with the call, or raise or remove the method's timeoutMs"],
  ["logged-causes", "Filter the errors in onError"],
]);

/**
 * Returns the rules that the server option `strict` waives.
 *
 * @throws TypeError unless `strict` is absent, `true`, or an object whose `except` lists rules that can be waived
 */
export function waivedRules(strict: unknown = true): ReadonlySet<RuleName> {
  if (strict === true) return new Set();
  if (typeof strict !== "object" || strict === null || Array.isArray(strict)) {
    throw new TypeError(
      `Option strict: expected true or { except }, got ${describeValue(strict)}. ` +
        'Remove the option, and waive single rules if you must, as in strict: { except: ["tls"] }',
    );
  }
  checkOptions("createServer({ strict })", strict, { except: 1 });
  const { except = [] } = strict as { readonly except?: unknown };
  if (Array.isArray(except) && except.every(isRuleName)) return new Set(except);
  const wrong: readonly unknown[] = Array.isArray(except) ? except.filter((name) => !isRuleName(name)) : [except];
  const got = wrong.map((name) => describeValue(name)).join(", ");
  const steps = wrong.flatMap((name) =>
    replacements.has(name) ? `- ${String(name)} always applies. ${replacements.get(name)}` : [],
  );
  const title = `Option strict.except: expected an array with some of ${ruleNames().join(", ")}, got ${got}`;
  throw new TypeError([title, ...steps].join("\n"));
}

function isRuleName(name: unknown): name is RuleName {
  return ruleNames().includes(name as RuleName);
}
