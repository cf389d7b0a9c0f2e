// Tested in packages/http/test/lost-items.test.ts.
import type { Clock, RpcError } from "@pipit/core";
import { fieldOf } from "@pipit/grpc/internal";
import { mediaTypeOf } from "../rules/headers.ts";
import type { ClientExchangeHandler, ExchangeFailure, RequestTemplate } from "./exchange.ts";

/** How a request stream is sent. */
export interface UploadMode {
  /** Whether the stream ends with the count of its items. */
  readonly isCounted: boolean;
  /**
   * Whether the request has `Connection: close`, if it goes over HTTP/1.1. Without that header, Go's server discards
   * request data once the response has begun.
   */
  readonly closesConnection: boolean;
}

/** Plain Connect, which every server takes. */
export const plainUpload: UploadMode = { isCounted: false, closesConnection: false };

/** For a server that has not answered its probe. If it takes no counted stream, it refuses the call with status 415. */
const unconfirmedUpload: UploadMode = { isCounted: true, closesConnection: false };

/** How long a server counts as one without counted streams, in milliseconds. Behind a proxy, it may be upgraded. */
const plainForMs = 300_000;

/** What a connection knows about its server's support for counted streams. */
export class CountSupport {
  readonly #clock: Clock;
  #mode = plainUpload;
  #validUntilMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Undefined if the next request stream needs a probe. */
  get mode(): UploadMode | undefined {
    return this.#clock.now() < this.#validUntilMs ? this.#mode : undefined;
  }

  remember(mode: UploadMode): void {
    this.#mode = mode;
    this.#validUntilMs = mode.isCounted ? Number.POSITIVE_INFINITY : this.#clock.now() + plainForMs;
  }
}

/** The call for which a probe is sent. The probe has its headers, so that proxies admit and route both alike. */
type ProbingCall = Pick<ClientExchangeHandler, "fields" | "leftMs">;

/** Called when a probe's exchange has ended, unless it was aborted. `error` is set if the exchange has failed. */
type OnProbed = (mode: UploadMode, error?: RpcError) => void;

/** Asks a server whether it takes counted streams. */
export class CountProbe implements ClientExchangeHandler {
  readonly template: RequestTemplate;
  readonly body: Uint8Array = new Uint8Array(0);
  readonly #call: ProbingCall;
  readonly #support: CountSupport;
  readonly #onDone: OnProbed;
  #mode = unconfirmedUpload;

  constructor(template: RequestTemplate, call: ProbingCall, support: CountSupport, onDone: OnProbed) {
    this.template = template;
    this.#call = call;
    this.#support = support;
    this.#onDone = onDone;
  }

  get leftMs(): number {
    return this.#call.leftMs;
  }

  fields(): readonly string[] {
    return this.#call.fields();
  }

  onResponse(status: number, fields: readonly string[]): void {
    // These describe one caller or one moment, and not the server.
    if (status === 401 || status === 408 || status === 429 || status >= 500) return;
    const askedType = mediaTypeOf(fieldOf(this.fields(), "content-type"));
    const isCounted = status === 204 && mediaTypeOf(fieldOf(fields, "accept-post")) === askedType;
    // Go's server never says `keep-alive`. node:http does, and may lose an early response if it closes the connection.
    const closesConnection = isCounted && fieldOf(fields, "connection")?.toLowerCase() !== "keep-alive";
    this.#mode = { isCounted, closesConnection };
    this.#support.remember(this.#mode);
  }

  onEnd(): void {
    this.#onDone(this.#mode);
  }

  onError({ error }: ExchangeFailure): void {
    this.#onDone(this.#mode, error);
  }

  onOpen(): void {}
  onWritable(): void {}
  onSent(): void {}
  onData(): void {}
}
