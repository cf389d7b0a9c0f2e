import type { Method } from "@pipit/core";
import { type Validator, validatorOf } from "@pipit/core/internal";

/** The validators of a method that has Standard Schemas or `checked` codecs. */
export interface MethodValidators {
  /**
   * The method without its validators, which is what transports get. They only encode and decode; the server validates,
   * in the same way for every protocol, after authorization.
   */
  readonly unvalidated: Method;
  readonly request: Validator | undefined;
  readonly response: Validator | undefined;
  readonly errors: ReadonlyMap<string, Validator>;
}

/** Returns a method's validators, or undefined if it validates none of its messages. */
export function validatorsOf(method: Method): MethodValidators | undefined {
  const request = validatorOf(method.request);
  const response = validatorOf(method.response);
  const errors = new Map<string, Validator>();
  for (const [name, source] of Object.entries(method.errors)) {
    const validator = validatorOf(source);
    if (validator !== undefined) errors.set(name, validator);
  }
  if (request === undefined && response === undefined && errors.size === 0) return undefined;
  const unvalidated = {
    ...method,
    request: request?.unvalidated ?? method.request,
    declared: method,
    response: response?.unvalidated ?? method.response,
    errors: { ...method.errors, ...Object.fromEntries(Array.from(errors, ([name, one]) => [name, one.unvalidated])) },
  };
  return { unvalidated, request, response, errors };
}
