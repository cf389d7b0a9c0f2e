import { clientStream, i32, type Infer, oneway, serverStream, service, struct, unary } from "pipit";
import { transports as onceTransports } from "../../once/transports.ts";
import { protocols } from "../../../../packages/conformance/test/support/protocols.ts";
import type { MakeTransport } from "../../../../packages/conformance/test/support/world.ts";

/** `id` names the call. `value` is the handler's duration in a request, and the index in a stream's item. */
const Message = struct({ id: i32, value: i32 });
export type Message = Infer<typeof Message>;

const basicMethods = {
  plain: unary(Message, Message),
  safe: unary(Message, Message, { idempotency: "safe" }),
  tell: oneway(Message),
};
const BasicWork = service("recovery.Work", basicMethods);
export const Work = service("recovery.Work", {
  ...basicMethods,
  once: unary(Message, Message, { idempotency: "once" }),
  list: serverStream(Message, Message, { idempotency: "safe" }),
  follow: serverStream(Message, Message, { subscription: true }),
  upload: clientStream(Message, Message),
});
export const Side = service("recovery.Side", { side: unary(Message, Message) });

export type MethodName = keyof typeof Work.methods | "side";
export type Protocol = "native" | "grpc" | "http1" | "http2" | "websocket" | "dubbo" | "thrift";

export function transportOf(protocol: Protocol): MakeTransport {
  return protocol === "websocket" ? onceTransports.websocket : protocols[protocol].transport;
}

/** The part of `Work` that a protocol carries. */
export function contractOf(protocol: Protocol): typeof BasicWork {
  return protocol === "dubbo" || protocol === "thrift" ? BasicWork : Work;
}
