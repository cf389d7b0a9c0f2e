import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import type { RpcError, ServeOptions, StreamPeer, WireConnection } from "@pipit/core";
import { checkHandshake, rejectUpgrade, serveWebSocket } from "../../websocket/upgrade.ts";
import { requestMetadata } from "../calls/http-call.ts";
import type { Router } from "../router.ts";
import { headOf } from "./node-connection.ts";

/** The arguments of node:http's `upgrade` event. */
export type UpgradeEvent = readonly [request: IncomingMessage, socket: Duplex, head: Uint8Array];

/** Whether a WebSocket handshake is for Pipit: it has the right path, and asks for Pipit's subprotocol. */
export function isForPipit(router: Router, request: IncomingMessage): boolean {
  return hasPath(router, request) && checkHandshake(request) === undefined;
}

/** Serves the native protocol on a WebSocket. Returns undefined if it has rejected the handshake instead. */
export function upgrade(
  router: Router,
  [request, socket, head]: UpgradeEvent,
  connection: Pick<ServeOptions, "caller" | "onGone"> & { readonly peer: StreamPeer },
  refusal: RpcError | undefined,
): WireConnection | undefined {
  const { origins, proxies, basePath, acceptTag, nativeWire } = router.settings;
  const { caller, onGone } = connection;
  const client = { ...headOf(request), peer: connection.peer };
  proxies.apply(client);
  const problem = origins.problemOf(client, true);
  const rejection =
    (refusal && { status: 503, message: refusal.message }) ??
    (problem === undefined ? undefined : { status: 403, message: problem }) ??
    (hasPath(router, request) ? checkHandshake(request) : { status: 404, message: `Expected the path ${basePath}` });
  if (rejection !== undefined) {
    rejectUpgrade(socket, rejection);
    return undefined;
  }
  const accepted = { request, socket, head, peer: client.peer, metadata: requestMetadata(client.fields), acceptTag };
  return serveWebSocket(nativeWire, accepted, { ...router.options, caller, onGone });
}

function hasPath({ settings: { basePath } }: Router, { url = "" }: IncomingMessage): boolean {
  return !basePath || url.replace(/\/?(?:\?.*)?$/, "") === basePath;
}
