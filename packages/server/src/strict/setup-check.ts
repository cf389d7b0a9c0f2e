// Tested in test/integration/server/strict-setup.test.ts.
import type { Service } from "@pipit/core";
import { type Rule, rules } from "./rules.ts";
import type { Entrance, Setup } from "./setup.ts";

/** Most methods or services that are named for one rule. */
const maxNames = 5;

/** Checks the setup of one server. It does so when the server opens, so that one error can list all violations. */
export class SetupCheck {
  readonly #rules: readonly (readonly [string, Rule])[];
  readonly #options: Setup["options"];
  /** Undefined until the server has opened. */
  #entrances: readonly Entrance[] | undefined;

  constructor(waived: ReadonlySet<string>, options: Setup["options"]) {
    this.#rules = Object.entries(rules).filter(([name]) => !waived.has(name));
    // The server reads these options only now.
    this.#options = { identify: options.identify, authenticate: options.authenticate };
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
      const found = find({ options: this.#options, services, entrances });
      return found.length === 0 ? [] : `- ${name}: ${explain(listOf(found))}.`.replaceAll("\n", ".\n    ");
    });
    if (violations.length === 0) return entrances;
    const title = "The server's setup violates these rules of the option strict:";
    const waiver = 'To waive a rule, write createServer({ strict: { except: ["its name"] } }). See SECURITY.md';
    throw new TypeError([title, ...violations, waiver].join("\n"));
  }
}

function listOf(names: readonly string[]): string {
  const more = names.length - maxNames;
  return names.slice(0, maxNames).join(", ") + (more > 0 ? ` and ${more} more` : "");
}
