// Tested in packages/http/test/lost-items.test.ts.
import { type Clock, RpcError } from "@pipit/core";
import { fieldOf } from "@pipit/grpc/internal";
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
  /** Whether a plain stream asks to be refused with status 415 if the server takes counted ones. */
  readonly offersCount?: boolean;
}

/** Plain Connect, for a server that has refused the counted media type. */
const plainUpload: UploadMode = { isCounted: false, closesConnection: false };

/** For a probe with an answer such as 404, which may come from a third-party server, or from a proxy in front of Pipit. */
const offeringUpload: UploadMode = { ...plainUpload, offersCount: true };

/** For a server that has not answered its probe. If it takes no counted stream, it refuses the call with status 415. */
const unconfirmedUpload: UploadMode = { isCounted: true, closesConnection: false };

/** How long a server counts as one without counted streams, in milliseconds. Behind a proxy, it may be upgraded. */
const plainForMs = 300_000;

/** The mode for a server that has asked for counted streams, in a response with these headers. */
function countedUpload(fields: readonly string[]): UploadMode {
  // Go's server never says `keep-alive`. node:http does, and may lose an early response if it closes the connection.
  return { isCounted: true, closesConnection: fieldOf(fields, "connection")?.toLowerCase() !== "keep-alive" };
}

/** The mode in which to resend a stream after status 415 with these headers; undefined if no mode is left. */
export function modeAfterRefusal(
  refused: UploadMode | undefined,
  fields: readonly string[],
  countedType: string,
): UploadMode | undefined {
  if (refused?.offersCount === true) return countedUpload(fields);
  // A server that lists the counted type has refused the kind of the method, and not the count.
  const isListed = fieldOf(fields, "accept-post")?.includes(countedType) === true;
  return refused?.isCounted === true && !isListed ? plainUpload : undefined;
}

/** What a connection knows about one service's support for counted streams. A proxy may route each service elsewhere. */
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

/** What a probe asks, and who gets the result. */
export interface ProbeOptions {
  readonly template: RequestTemplate;
  /** The media type of a counted request. */
  readonly countedType: string;
  /** The headers of the call. Undefined for a first probe, since a token or a request id may be valid only once. */
  readonly callFields: readonly string[] | undefined;
  readonly support: CountSupport;
  /**
   * Called when the exchange has ended, unless it was aborted. `mode` is undefined if the probe must be repeated with the
   * call's headers. `error` is set if the exchange has failed.
   */
  readonly onDone: (mode: UploadMode | undefined, error?: RpcError) => void;
}

/** Asks a server whether it takes counted streams. */
export class CountProbe implements ClientExchangeHandler {
  readonly template: RequestTemplate;
  readonly body: Uint8Array = new Uint8Array(0);
  /** The call aborts its probe at its own deadline. */
  readonly leftMs: number = Number.POSITIVE_INFINITY;
  readonly #options: ProbeOptions;
  #mode: UploadMode | undefined = unconfirmedUpload;

  constructor(options: ProbeOptions) {
    this.template = options.template;
    this.#options = options;
  }

  fields(): readonly string[] {
    const { countedType, callFields = [] } = this.#options;
    return ["content-type", countedType, ...callFields];
  }

  onResponse(status: number, fields: readonly string[]): void {
    const { countedType, callFields, support } = this.#options;
    if ((status === 401 || status === 403) && callFields === undefined) {
      this.#mode = undefined;
      return;
    }
    // These describe one caller or one moment, and not the server.
    if (status === 401 || status === 408 || status === 429 || status >= 500) return;
    if (status === 204 && fieldOf(fields, "accept-post") === countedType) this.#mode = countedUpload(fields);
    else this.#mode = status === 415 ? plainUpload : offeringUpload;
    support.remember(this.#mode);
  }

  onEnd(): void {
    this.#options.onDone(this.#mode);
  }

  onError({ error }: ExchangeFailure): void {
    const message = `${error.message}, during POST ${this.template.path}, which precedes a request stream`;
    this.#options.onDone(this.#mode, RpcError.with(error, message, {}));
  }

  onOpen(): void {}
  onWritable(): void {}
  onSent(): void {}
  onData(): void {}
}
