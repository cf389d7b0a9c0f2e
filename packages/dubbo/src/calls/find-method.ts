import { type CallAcceptor, type Method, RpcError } from "@pipit/core";
import { isStreaming } from "@pipit/core/internal";
import { JavaList, JavaMap } from "../hessian/java-values.ts";
import type { DubboContext } from "./dubbo-context.ts";
import { echoMethod, echoName } from "./echo.ts";
import { genericMethod, typesOfDescriptor } from "./signatures.ts";

/** The method and arguments of a request, over either Dubbo protocol. */
export interface Invocation {
  readonly service: string;
  readonly name: string;
  /** The parameter type names; undefined if the caller sent none. */
  readonly types: readonly string[] | undefined;
  readonly given: readonly unknown[];
}

/** Names of Dubbo's generic methods, for callers that lack the service's classes. */
export const genericNames: ReadonlySet<string> = new Set([genericMethod, "$invokeAsync"]);

/** Extracts the real method and arguments from a Dubbo generic call (`$invoke`). Returns other calls unchanged. */
export function unwrapGeneric(invocation: Invocation): Invocation {
  if (!genericNames.has(invocation.name) || invocation.given.length !== 3) return invocation;
  const [name, types, given] = invocation.given;
  return {
    service: invocation.service,
    name: typeof name === "string" ? name.trim() : "",
    types: types instanceof JavaList ? types.items.map(String) : undefined,
    given: given instanceof JavaList ? given.items : [],
  };
}

/**
 * Finds the server's method for an invocation.
 *
 * @throws RpcError `unimplemented` if there is none, and as {@link assertArguments} and {@link assertUnambiguous}
 */
export function findMethod(context: DubboContext, acceptor: CallAcceptor, invocation: Invocation): Method {
  const { service, name, types, given } = invocation;
  if (name === echoName) return echoMethod(acceptor, service);
  const lookup = acceptor.lookup.bind(acceptor);
  const found = context.signatures.find(lookup, service, name, types?.map(typeOfName));
  const [method] = found;
  if (method === undefined) throw new RpcError("unimplemented", `No method ${service}.${name} here`, { handled: "no" });
  assertArguments(context, method, types, given);
  if (!namesTypes(invocation.types, given)) {
    const overloads = types === undefined ? found : context.signatures.find(lookup, service, name, undefined);
    assertUnambiguous(context, method, overloads, invocation);
  }
  return method;
}

/**
 * Checks that a call without parameter types cannot be meant for another of the server's overloads.
 *
 * @throws RpcError `invalid_argument` if another overload takes as many arguments
 */
function assertUnambiguous(
  context: DubboContext,
  method: Method,
  overloads: readonly Method[],
  { service, name, given }: Invocation,
): void {
  for (const other of overloads) {
    if (other === method || isStreaming(other)) continue;
    if (!takes(parameterCount(context, other), given)) continue;
    const problem = `${service}.${name} is overloaded, and the call names no parameter types`;
    throw new RpcError("invalid_argument", `${problem}. ${remedy}`, { handled: "no" });
  }
}

/**
 * Checks that a call is not meant for another overload of the method, which the server may lack.
 *
 * @param sent the parameter types that the caller names, if any
 * @throws RpcError `unimplemented` for types that differ from the method's signature, and `invalid_argument` for surplus
 *   arguments
 */
export function assertArguments(
  context: DubboContext,
  method: Method,
  sent: readonly string[] | undefined,
  given: readonly unknown[],
): void {
  const { name, types } = context.signatures.of(method);
  const isTyped = namesTypes(sent, given);
  if (isTyped && types !== undefined) {
    const asked = sent.map(typeOfName);
    if (context.signatures.accepts(method, asked)) return;
    const problem = `No method ${method.service}.${name}(${asked.join(", ").slice(0, 200)}) here`;
    throw new RpcError("unimplemented", `${problem}, but ${name}(${types.join(", ")}). ${remedy}`, { handled: "no" });
  }
  const count = parameterCount(context, method);
  if (given.length <= count || (!isTyped && meansNoArguments(given))) return;
  const problem = `${method.service}.${name} takes ${count} argument(s), but the call has ${given.length}`;
  throw new RpcError("invalid_argument", `${problem}. ${remedy}`, { handled: "no" });
}

const remedy = "List the caller's parameter types in dubbo({ overloads }), on Pipit clients and servers";

/** Whether a call names its parameter types. Over Triple, a caller that knows none sends an empty list. */
function namesTypes(sent: readonly string[] | undefined, given: readonly unknown[]): sent is readonly string[] {
  return sent !== undefined && (sent.length > 0 || given.length === 0);
}

function parameterCount(context: DubboContext, method: Method): number {
  return context.signatures.of(method).types?.length ?? context.typesOf(method).argumentCount;
}

/** Whether a call without parameter types has the arguments for a method with `count` parameters. */
function takes(count: number, given: readonly unknown[]): boolean {
  return count === 0 ? meansNoArguments(given) : count === given.length;
}

/** A Pipit client sends one argument for every validator, so `z.void()` arrives as null, and `z.object({})` as a map. */
function meansNoArguments(given: readonly unknown[]): boolean {
  const [only = null] = given;
  return given.length <= 1 && (only === null || (only instanceof JavaMap && only.values.every((one) => one === null)));
}

/** Converts the result of `Class.getName` to a type name: `[Ljava.lang.String;` to `java.lang.String[]`. */
function typeOfName(name: string): string {
  return name.startsWith("[") ? (typesOfDescriptor(name.replaceAll(".", "/"))[0] ?? name) : name;
}
