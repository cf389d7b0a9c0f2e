import type { Mismatches } from "./mismatches.ts";
import { ambiguous, findByName, listNames, type Named } from "./names.ts";

/** The parts of a contract, as `service(…)` returns it, that are matched against an IDL file. */
export interface Contract {
  /** Full name of the service, such as `helloworld.Greeter`. */
  readonly name: string;
  readonly methods: Readonly<Record<string, ContractMethod>>;
}

/** A method of a {@link Contract}. */
export interface ContractMethod {
  readonly kind: "unary" | "server_stream" | "client_stream" | "bidi" | "oneway";
  readonly name: string;
  /** The request's type: a codec, a Standard Schema, or `undefined` if any value is allowed. */
  readonly request: unknown;
  readonly response: unknown;
  readonly errors: object;
  readonly idempotency: "none" | "safe" | "idempotent" | "once";
}

/**
 * Pairs each method of a contract with the IDL method of the same name, and returns the results of `match` by method.
 * Missing and ambiguous names are reported as mismatches; for an ambiguous name, `match` gets all candidates.
 */
export function matchMethods<Method extends Named, Plan>(
  contract: Contract,
  service: Named & { readonly methods: readonly Method[] },
  mismatches: Mismatches,
  match: (method: ContractMethod, candidates: readonly [Method, ...Method[]], path: string) => Plan | undefined,
): Map<string, Plan> {
  const plans = new Map<string, Plan>();
  for (const [key, method] of Object.entries(contract.methods)) {
    const path = `${contract.name}/${key}`;
    const [first, ...more] = findByName(service.methods, method.name);
    if (first === undefined) {
      const text = `${service.name} has no ${mismatches.language.method} of this name`;
      mismatches.add(path, `${text}. It has ${listNames(service.methods)}`);
      continue;
    }
    if (more.length > 0) mismatches.add(path, ambiguous("the name", [first, ...more], service));
    const plan = match(method, [first, ...more], path);
    if (plan !== undefined) plans.set(key, plan);
  }
  return plans;
}
