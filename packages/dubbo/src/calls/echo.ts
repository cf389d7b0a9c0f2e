import { type CallAcceptor, type Method, RpcError, unary } from "@pipit/core";
import type { BuiltInMethod } from "@pipit/core/internal";

/** Dubbo's built-in method that returns its argument. Consumers use it to check that a service is available. */
export const echoName = "$echo";

const echo: BuiltInMethod = { handler: (argument) => argument };

/** The `$echo` method of a service. @throws RpcError `unimplemented` when the server does not have the service */
export function echoMethod(acceptor: CallAcceptor, service: string): Method {
  if (acceptor.services?.().some(({ name }) => name === service) !== true) {
    throw new RpcError("unimplemented", `No service ${service} here`, { handled: "no" });
  }
  return { ...unary({ idempotency: "safe" }), service, name: echoName };
}

/** Returns the built-in handler if the method is Dubbo's `$echo`, and undefined for any other method. */
export function builtInOf({ name }: Method): BuiltInMethod | undefined {
  return name === echoName ? echo : undefined;
}
