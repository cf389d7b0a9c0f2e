import { type CallAcceptor, type Method, RpcError } from "@pipit/core";
import { JavaList, JavaMap } from "../hessian/java-values.ts";
import type { DubboContext } from "./dubbo-context.ts";
import { echoMethod, echoName } from "./echo.ts";
import { type VersionAndGroup, wildcard } from "./provider-target.ts";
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
 * @throws RpcError `unimplemented` if there is none, and `invalid_argument` if the arguments are for another overload
 */
export function findMethod(
  context: DubboContext,
  acceptor: CallAcceptor,
  { service, name, types, given }: Invocation,
  asked: VersionAndGroup,
): Method {
  assertVersionAndGroup(context, service, asked);
  if (name === echoName) return echoMethod(acceptor, service);
  const found = context.signatures.find(acceptor.lookup.bind(acceptor), service, name, types?.map(typeOfName));
  const [method] = found;
  if (method === undefined) throw new RpcError("unimplemented", `No method ${service}.${name} here`, { handled: "no" });
  if (types === undefined && found.length > 1 && dropsArguments(context, found, given)) {
    const problem = `${service}.${name} is overloaded, and this generic call of ${given.length} argument(s) has no types`;
    const remedy = "Send the parameter types. A Pipit client lists them in dubbo({ overloads })";
    throw new RpcError("invalid_argument", `${problem}. ${remedy}`, { handled: "no" });
  }
  return method;
}

/**
 * Whether the first overload has no parameters, and would ignore arguments that another overload takes. Without such
 * an overload, the arguments may come from an old consumer that still sends a removed parameter.
 */
function dropsArguments(context: DubboContext, overloads: readonly Method[], given: readonly unknown[]): boolean {
  const counts = overloads.map((one) => context.signatures.of(one).types?.length ?? context.typesOf(one).argumentCount);
  return counts[0] === 0 && counts.includes(given.length) && !meansNoArguments(given);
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

/** Checks the requested service version and group. @throws RpcError `unimplemented` if the server's differ */
export function assertVersionAndGroup({ version, group }: DubboContext, service: string, asked: VersionAndGroup): void {
  assertSame("version", service, version, asked.version);
  assertSame("group", service, group, asked.group);
}

/** Throws `unimplemented` if the requested version or group differs from the server's. An unset value matches any. */
function assertSame(what: string, service: string, here: string | undefined, asked: string | undefined): void {
  if (here === undefined || asked === undefined || asked === "" || asked === "0.0.0" || asked === here) return;
  if (here === wildcard || asked === wildcard) return;
  throw new RpcError("unimplemented", `This server has ${what} ${here} of ${service}, not ${asked.slice(0, 100)}`, {
    handled: "no",
  });
}
