/*
 * On the wire, the data of a declared error looks like any other error detail. So a Pipit server names that error, and
 * the client notes the name here, even if its own contract lacks it. A gateway then withholds the detail.
 * Tested in test/integration/forward/forward-unknown-fields.test.ts.
 */
import type { ErrorDetail } from "./rpc-error.ts";

/** Registered, since the gateway and its client's transport may come from different copies of Pipit. */
const nameKey: symbol = /* @__PURE__ */ Symbol.for("pipit.declaredDetail.1");

/** Notes that one of the details holds the data of the declared error `name`. Copies of the error share the note. */
export function markDeclaredDetail(details: readonly ErrorDetail[], name: string): void {
  Object.defineProperty(details, nameKey, { value: name, configurable: true });
}

/** The name of the declared error among the details; undefined if the server has named none. */
export function declaredDetailName(details: readonly ErrorDetail[]): string | undefined {
  return Reflect.get(details, nameKey) as string | undefined;
}
