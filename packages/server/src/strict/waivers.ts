// Tested in test/integration/server/strict-setup.test.ts.
import { checkOptions, describeValue } from "@pipit/core/internal";
import { rules } from "./rules.ts";

/** The name of a safety rule that the server option `strict` can waive. */
export type RuleName = keyof typeof rules | "once-key";

/** Returns the names of the rules of the setup, and of the one rule for calls. */
function ruleNames(): RuleName[] {
  return [...(Object.keys(rules) as RuleName[]), "once-key"];
}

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
  throw new TypeError(`Option strict.except: expected an array with some of ${ruleNames().join(", ")}, got ${got}`);
}

function isRuleName(name: unknown): name is RuleName {
  return ruleNames().includes(name as RuleName);
}
