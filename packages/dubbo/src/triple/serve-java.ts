import { copyBytes } from "@pipit/codec/internal";
import type { ServeCall } from "@pipit/grpc/wire";
import { type IncomingCall, RpcError, streamsInput, streamsOutput } from "@pipit/core";
import type { DubboShare } from "../calls/dubbo-share.ts";
import { type Asked, assertAsked, findMethod, unwrapGeneric } from "../calls/find-method.ts";
import { JavaCall } from "./java-call.ts";
import type { JavaRequest } from "./messages.ts";

const noBytes = new Uint8Array(0);

/** Passes calls on to the server, which then need not know that Java makes them. */
export function serveNamed(share: DubboShare): ServeCall {
  return orRefuse((call, acceptor) => {
    const { method } = call;
    assertAsked(share, method.service, askedBy(call));
    const isStream = streamsInput(method) || streamsOutput(method);
    if (!isFromJava(call) || isStream) return acceptor.onCall(call);
    acceptor.onCall(new JavaCall(call, method, { share, request: undefined, isFromJava: true }));
  });
}

/** The same for calls whose method is found by their message. */
export function serveDispatched(share: DubboShare): ServeCall {
  return orRefuse((call, acceptor) => {
    const { method } = call;
    const bytes = call.idempotencyKey === undefined ? noBytes : copyBytes(call.requestBytes);
    const request = call.decodeRequest() as JavaRequest;
    const invocation = unwrapGeneric({ service: method.service, name: method.name, ...request });
    const found = findMethod(share, acceptor, invocation, askedBy(call));
    const own = { ...request, given: invocation.given, bytes };
    acceptor.onCall(new JavaCall(call, found, { share, request: own, isFromJava: isFromJava(call) }));
  });
}

function orRefuse(serve: ServeCall): ServeCall {
  return (call, acceptor) => {
    try {
      serve(call, acceptor);
    } catch (error) {
      call.refuse(RpcError.from(error));
    }
  };
}

function askedBy({ metadata }: IncomingCall): Asked {
  return { version: metadata?.text("tri-service-version"), group: metadata?.text("tri-service-group") };
}

function isFromJava({ metadata }: IncomingCall): boolean {
  return metadata?.has("tri-consumer-appname") === true;
}
