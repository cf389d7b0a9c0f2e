import type { Clock, Method } from "@pipit/core";
import { fieldOf } from "@pipit/grpc/internal";
import { EnvelopeFlag, toEnvelope } from "../../rules/envelope.ts";
import { endStreamToJson } from "../../rules/errors.ts";
import { ConnectHeader } from "../../rules/headers.ts";
import { heartbeatHeader, heartbeatIntervalMs, heartbeatMediaType } from "../../rules/heartbeats.ts";
import { isBrowser } from "../access/cookies.ts";
import type { Exchange } from "../exchange/exchange.ts";
import type { LateMetadata } from "./early-headers.ts";
import type { CallProtocol } from "./protocols.ts";
import type { Responder } from "./responders.ts";

/** Whether a request asks for heartbeats. */
export function wantsHeartbeats(method: Method, { name }: CallProtocol, fields: readonly string[]): boolean {
  if (method.kind !== "server_stream" || name !== "connect") return false;
  if (/^(?:1|wait)$/.test(fieldOf(fields, heartbeatHeader) ?? "")) return true;
  // `accept` is metadata, which a gateway may have forwarded with a third-party client that knows no heartbeats.
  const isPipitClient = fieldOf(fields, ConnectHeader.dialect) !== undefined;
  return isPipitClient && fieldOf(fields, "accept")?.includes(heartbeatMediaType) === true;
}

/** The metadata that a heartbeat can carry to a client that has asked for heartbeats. */
export function lateMetadataFor(fields: readonly string[]): LateMetadata {
  // A page asks without this header, but its script could add it to read an `HttpOnly` cookie from the body.
  return isBrowser(fields) || fieldOf(fields, heartbeatHeader) !== "1" ? "all but cookies" : "all";
}

/** Sends the heartbeats of a server stream, once its response has begun. */
export class Heartbeats {
  readonly #exchange: Exchange;
  readonly #responder: Responder;
  readonly #clock: Clock;
  #stopTimer: (() => void) | undefined;

  constructor(exchange: Exchange, responder: Responder, clock: Clock) {
    this.#exchange = exchange;
    this.#responder = responder;
    this.#clock = clock;
  }

  /**
   * @param beginEarly sends the response headers before the handler does. A heartbeat calls it only if nothing is lost: all
   * metadata can follow, and the application cannot add headers
   */
  start(beginEarly: () => void): void {
    const exchange = this.#exchange;
    const beat = (): void => {
      this.start(beginEarly);
      if (this.#responder.hasBegun !== true) {
        if (exchange.isShared || lateMetadataFor(exchange.fields) !== "all") return;
        beginEarly();
      }
      // Under backpressure, the client has other bytes to read.
      if (exchange.isWritable) exchange.write(toEnvelope(EnvelopeFlag.heartbeat, new Uint8Array()));
    };
    this.#stopTimer = this.#clock.after(heartbeatIntervalMs, beat, { background: true });
  }

  stop(): void {
    this.#stopTimer?.();
  }

  /** Sends the metadata that follows early headers. */
  sendMetadata(fields: readonly string[]): void {
    const json = JSON.stringify(endStreamToJson({ error: undefined, fields }));
    this.#exchange.write(toEnvelope(EnvelopeFlag.heartbeat, Buffer.from(json)));
  }
}
