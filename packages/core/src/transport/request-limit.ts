import type { Method } from "../contract/contract.ts";
import { methodPath } from "../contract/method-kind.ts";

/**
 * Refuses a method that has `maxRequestBytes`, for a protocol that has one size limit for all methods.
 *
 * @param protocol the protocol's name, for the error message
 * @throws TypeError if the method has the option
 */
export function assertNoRequestLimit(protocol: string, method: Method): void {
  if (method.maxRequestBytes === undefined) return;
  throw new TypeError(
    `${protocol} cannot apply the maxRequestBytes of ${methodPath(method)}. Use another transport, or limits.maxMessageBytes`,
  );
}
