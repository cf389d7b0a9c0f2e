// Tested in test/integration/server/strict-setup.test.ts.
import type { Service } from "@pipit/core";
import { checkOptions, describeValue } from "@pipit/core/internal";
import type { StrictHooks } from "../call/strict-hooks.ts";
import { type Rule, rules } from "./rules.ts";
import type { Entrance, Setup } from "./setup.ts";

/** Most methods or services that are named for one rule. */
const maxNames = 5;

/** The rules that apply to one server. They are checked when it opens, so that one error can list all violations. */
export class Strictness {
  readonly hooks: StrictHooks = {};
  readonly #rules: readonly (readonly [string, Rule])[];
  readonly #readOptions: () => Setup["options"];
  /** Undefined until the server has opened. */
  #entrances: readonly Entrance[] | undefined;

  /** @throws TypeError unless `strict` is `true`, or an object whose `except` lists rules */
  constructor(strict: unknown, options: Setup["options"]) {
    const given = strict === true ? {} : strict;
    if (typeof given !== "object" || given === null || Array.isArray(given))
      throw new TypeError(`Option strict: expected true or { except }, got ${describeValue(given)}`);
    checkOptions("createServer({ strict })", given, { except: 1 });
    const { except = [] } = given as { readonly except?: unknown };
    const names: readonly unknown[] = Object.keys(rules);
    if (!Array.isArray(except) || !except.every((name) => names.includes(name))) {
      const got = Array.isArray(except) ? except.filter((name) => !names.includes(name)) : [except];
      const list = got.map((each) => describeValue(each)).join(", ");
      throw new TypeError(`Option strict.except: expected an array with some of ${names.join(", ")}, got ${list}`);
    }
    this.#rules = Object.entries(rules).filter(([name]) => !except.includes(name));
    // The server reads these options only now, but the registry at each `listen`.
    const { identify, authenticate, replyStore } = options;
    this.#readOptions = () => ({ identify, authenticate, replyStore, registry: options.registry });
    for (const [, { hooks }] of this.#rules) Object.assign(this.hooks, hooks);
  }

  /** Call it when a port is bound, or before a mount. @throws TypeError that lists the violated rules */
  open(services: readonly Service[], entrance: Entrance | undefined): void {
    this.#entrances = this.check(services, entrance);
  }

  /** Call it before the server adds a service. @throws TypeError that lists the violated rules, if the server is open */
  add(service: Service): void {
    if (this.#entrances !== undefined) this.check([service]);
  }

  /**
   * Call it before a port is bound. Records nothing, since binding may fail.
   *
   * @returns the entrances that the server would have
   * @throws TypeError that lists the violated rules
   */
  check(services: readonly Service[], entrance?: Entrance): readonly Entrance[] {
    const entrances = [...new Set([this.#entrances ?? [], entrance ?? []].flat())];
    const violations = this.#rules.flatMap(([name, { find, explain }]) => {
      const found = find?.({ options: this.#readOptions(), services, entrances }) ?? [];
      return found.length === 0 ? [] : `- ${name}: ${explain?.(listOf(found))}.`.replaceAll("\n", ".\n    ");
    });
    if (violations.length === 0) return entrances;
    const title = "The server's setup violates these rules of the option strict:";
    const waiver = 'To waive a rule, write createServer({ strict: { except: ["its name"] } }). See docs/strict.md';
    throw new TypeError([title, ...violations, waiver].join("\n"));
  }
}

function listOf(names: readonly string[]): string {
  const more = names.length - maxNames;
  return names.slice(0, maxNames).join(", ") + (more > 0 ? ` and ${more} more` : "");
}
