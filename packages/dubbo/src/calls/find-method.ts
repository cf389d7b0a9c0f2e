import { type CallAcceptor, type Method, RpcError } from "@pipit/core";
import { JavaList } from "../hessian/java-values.ts";
import type { DubboShare } from "./dubbo-share.ts";
import { echoMethod, echoName } from "./echo.ts";
import { genericMethod, typesOfDescriptor } from "./signatures.ts";

/** What a request of any kind asks for. */
export interface Invocation {
  readonly service: string;
  readonly name: string;
  /** Names of the parameters' types. Undefined if the caller did not tell. */
  readonly types: readonly string[] | undefined;
  readonly given: readonly unknown[];
}

/** Methods that callers without classes of the service use. */
export const genericNames: ReadonlySet<string> = new Set([genericMethod, "$invokeAsync"]);

/** The call inside a generic one; any other as it is. */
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

/** The method that a call is for. @throws RpcError `unimplemented` when there is none */
export function findMethod(
  share: DubboShare,
  acceptor: CallAcceptor,
  { service, name, types }: Invocation,
  asked: Asked,
): Method {
  assertAsked(share, service, asked);
  if (name === echoName) return echoMethod(acceptor, service);
  for (const one of share.signatures.find(service, name, types?.map(typeOfName))) {
    const method = acceptor.lookup(service, one);
    if (method !== undefined) return method;
  }
  throw new RpcError("unimplemented", `No method ${service}.${name} here`, { handled: "no" });
}

/** `Class.getName` has `[Ljava.lang.String;` for `java.lang.String[]`. */
function typeOfName(name: string): string {
  return name.startsWith("[") ? (typesOfDescriptor(name.replaceAll(".", "/"))[0] ?? name) : name;
}

/** What a caller says of the service that it wants. */
export interface Asked {
  readonly version: string | undefined;
  readonly group: string | undefined;
}

/** @throws RpcError `unimplemented` when this server has another version or group */
export function assertAsked({ version, group }: DubboShare, service: string, asked: Asked): void {
  assertSame("version", service, version, asked.version);
  assertSame("group", service, group, asked.group);
}

/** A caller that asks for no version or group takes any. */
function assertSame(what: string, service: string, here: string | undefined, asked: string | undefined): void {
  if (here === undefined || asked === undefined || asked === "" || asked === "0.0.0" || asked === here) return;
  throw new RpcError("unimplemented", `${service} has the ${what} ${here} here, not ${asked.slice(0, 100)}`, {
    handled: "no",
  });
}
