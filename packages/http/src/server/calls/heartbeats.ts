import { type Clock, Metadata, type Method } from "@pipit/core";
import { fieldOf, isPipitAgent } from "@pipit/grpc/internal";
import { EnvelopeFlag, toEnvelope } from "../../rules/envelope.ts";
import { endStreamToJson } from "../../rules/errors.ts";
import { ConnectHeader } from "../../rules/headers.ts";
import {
  heartbeatHeader,
  heartbeatIntervalMs,
  heartbeatMediaType,
  lateMetadataParameter,
} from "../../rules/heartbeats.ts";
import type { Exchange } from "../exchange/exchange.ts";
import type { CallProtocol } from "./protocols.ts";
import type { Responder } from "./responders.ts";

/** The `user-agent` of `fetch` outside browsers. workerd sends none. Browsers are not matched, since CDNs replace theirs. */
const serverAgents = /^(?:$|node|undici|Bun\/|Deno\/)/;

/** Whether a request asks for heartbeats. */
export function wantsHeartbeats(method: Method, { name }: CallProtocol, fields: readonly string[]): boolean {
  if (method.kind !== "server_stream" || name !== "connect") return false;
  if (/^(?:1|wait)$/.test(fieldOf(fields, heartbeatHeader) ?? "")) return true;
  // `accept` is metadata, which a gateway may have forwarded with a client that knows no heartbeats.
  const isServer = isPipitAgent(fields) || serverAgents.test(fieldOf(fields, "user-agent") ?? "");
  const isPage = !isServer && fieldOf(fields, ConnectHeader.dialect) !== undefined;
  return isPage && fieldOf(fields, "accept")?.includes(heartbeatMediaType) === true;
}

/**
 * Sends the heartbeats of a server stream. The first one may need the response headers before the handler has finished
 * its metadata. The headers then have only its cookies, and the metadata follows in a heartbeat.
 *
 * A browser or a cookie jar takes cookies only from the headers, so its heartbeats wait until the handler has sent them.
 * So do those of a response that the application may still add headers to.
 */
export class Heartbeats {
  readonly #exchange: Exchange;
  readonly #responder: Responder;
  readonly #clock: Clock;
  readonly #waitsForHeaders: boolean;
  #stopTimer: (() => void) | undefined;
  /** The cookies in the response headers; undefined unless a heartbeat has sent the headers. */
  #sentCookies: readonly unknown[] | undefined;

  constructor(exchange: Exchange, responder: Responder, clock: Clock, isBrowser: boolean) {
    this.#exchange = exchange;
    this.#responder = responder;
    this.#clock = clock;
    // A page asks without this header, but its script could add it to read an `HttpOnly` cookie from the body.
    this.#waitsForHeaders = isBrowser || exchange.isShared || fieldOf(exchange.fields, heartbeatHeader) !== "1";
  }

  /** @param metadata returns the response metadata that the handler has set so far */
  start(metadata: () => Metadata | undefined): void {
    const beat = (): void => {
      this.start(metadata);
      if (this.#responder.hasBegun !== true) {
        if (this.#waitsForHeaders) return;
        this.#sendHeaders(metadata()?.getAll("set-cookie") ?? []);
      }
      // Under backpressure, the client has other bytes to read.
      if (this.#exchange.isWritable) this.#exchange.write(toEnvelope(EnvelopeFlag.heartbeat, new Uint8Array()));
    };
    this.#stopTimer = this.#clock.after(heartbeatIntervalMs, beat, { background: true });
  }

  stop(): void {
    this.#stopTimer?.();
  }

  /** The part of `metadata` that needs {@link sendMetadata}; undefined unless a heartbeat has sent the headers. */
  latePartOf(metadata: Metadata): Metadata | undefined {
    if (this.#sentCookies === undefined) return undefined;
    const late = new Metadata(metadata);
    late.delete("set-cookie");
    for (const cookie of metadata.getAll("set-cookie"))
      if (!this.#sentCookies.includes(cookie)) late.append("set-cookie", cookie);
    return late;
  }

  sendMetadata(fields: readonly string[]): void {
    const json = JSON.stringify(endStreamToJson({ error: undefined, fields }));
    this.#exchange.write(toEnvelope(EnvelopeFlag.heartbeat, Buffer.from(json)));
  }

  #sendHeaders(cookies: readonly unknown[]): void {
    // An invalid cookie fails the call when the handler sends its metadata.
    const valid = cookies.filter((cookie): cookie is string => typeof cookie === "string" && !/[^ -~]/.test(cookie));
    this.#sentCookies = valid;
    this.#responder.sendHeaders(
      valid.flatMap((cookie) => ["set-cookie", cookie]),
      lateMetadataParameter,
    );
  }
}
