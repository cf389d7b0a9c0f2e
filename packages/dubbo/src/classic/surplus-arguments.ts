/**
 * A `dubbo://` provider reads as many arguments as the signature has, and takes the next value for the attachments. So an
 * argument beyond the signature must never be sent: whoever wrote the request would choose the attachments, such as the user.
 */
import { classNameOf } from "@pipit/codec/internal";
import { type Method, RpcError } from "@pipit/core";
import type { DubboContext } from "../calls/dubbo-context.ts";

/**
 * Checks that a call may run without the arguments beyond its Java signature. A generated name may have moved to another
 * overload, which would run without the caller's filter. Only a signature from `overloads` is the user's own choice.
 *
 * @throws RpcError `failed_precondition` otherwise
 */
export function assertCanOmitSurplus(context: DubboContext, method: Method, request: unknown): void {
  const { isTuple, argumentCount } = context.typesOf(method);
  const { name, types = [] } = context.signatures.of(method);
  const surplus: unknown[] = isTuple && Array.isArray(request) ? request.slice(types.length) : [request];
  if (context.signatures.isGiven(method) ? isToleratedByJava(surplus[0]) : surplus.every(isEmptyArgument)) return;
  const message = `The request has ${argumentCount} argument(s), but the Java method is ${name}(${types.join(", ")})`;
  throw new RpcError("failed_precondition", message, { handled: "no" });
}

/** Whether Java would run a call with this first surplus argument. Omitting any other would turn a failure into a write. */
function isToleratedByJava(argument: unknown): boolean {
  return ["Object", "Map", "Null", "Undefined"].includes(classNameOf(argument));
}

/** A validator always counts as one argument, so `z.object({})` and `z.void()` are recognized by their values. */
function isEmptyArgument(argument: unknown): boolean {
  if (argument === undefined || argument === null) return true;
  // An instance of a class may keep its fields behind getters.
  const isLiteral = Object.getPrototypeOf(Object.getPrototypeOf(argument) ?? Object.prototype) === null;
  return isLiteral && Object.values(argument).every((value) => value === undefined);
}
