// Tested in packages/http/test/lost-items.test.ts.
import { parseCount } from "@pipit/connection/internal";
import { type OutgoingCall, RpcError } from "@pipit/core";
import { getOrInsert, streamsOutput } from "@pipit/core/internal";
import { encodeForLater, fieldOf, ReplayBuffer } from "@pipit/grpc/internal";
import { countEnvelope } from "../rules/counted-streams.ts";
import { ConnectHeader, receivedItemsField } from "../rules/headers.ts";
import { typedParameter } from "../rules/typed-json.ts";
import type { ConnectMethod } from "./connect-call.ts";
import { ConnectStream } from "./connect-stream.ts";
import { CountProbe, CountSupport, modeAfterRefusal, type UploadMode } from "./count-probe.ts";
import type { ExchangeFailure, RequestTemplate } from "./exchange.ts";
import type { CallOwner } from "./http-call.ts";

/** How the calls of a method with a stream of requests are encoded. */
export interface UploadMethod extends ConnectMethod {
  /** The media type of a counted request. */
  readonly countedType: string;
  readonly probe: RequestTemplate;
}

/**
 * A Connect call with a stream of requests. The stream ends with the count of its items if the server takes that, so that
 * no handler completes an upload of which a proxy has dropped a part.
 *
 * If the connection does not know its server yet, a probe precedes the call. If the probe's answer was not that of the
 * call's server, as behind a proxy, that server refuses the stream, which is then resent in the other form.
 */
export class ConnectUpload extends ConnectStream {
  lastItemBytes = 0;
  declare protected readonly method: UploadMethod;
  readonly #support: CountSupport;
  /** Undefined during the probe. */
  #mode: UploadMode | undefined;
  /** Whether the current exchange takes requests. */
  #isOpen = false;
  /** The requests that an earlier exchange or attempt has sent, until the current exchange opens. */
  #toResend: readonly Uint8Array[];
  /** The requests of the current exchange. HTTP has no acceptance of a stream, so the server may still refuse it. */
  #replay: ReplayBuffer | undefined;
  #sentCount = 0;
  #hasInputEnded = false;

  constructor(owner: CallOwner, call: OutgoingCall, method: UploadMethod) {
    super(owner, call, method);
    this.#support = getOrInsert(owner.countSupport, call.method.service, () => new CountSupport(owner.clock));
    this.#toResend = call.sentRequests ?? [];
  }

  override get writable(): boolean {
    return this.isReading && this.#isOpen && this.compression?.isReady !== false && this.exchange.writable;
  }

  get awaited(): string | undefined {
    return this.#mode === undefined ? `the response to POST ${this.method.probe.path}` : undefined;
  }

  get closesConnection(): boolean {
    return this.#mode?.closesConnection === true;
  }

  override begin(minCompressedBytes: number): this {
    this.prepareCompression(minCompressedBytes);
    this.#mode = this.#support.mode;
    return this.start(undefined, this.#mode === undefined ? this.#probe(undefined) : this);
  }

  override fields(): readonly string[] {
    const { countedType, mediaType, format } = this.method;
    const type = this.#mode?.isCounted === true ? countedType : mediaType;
    const contentType = format.typedResponse === undefined ? type : type + typedParameter;
    const offer = this.#mode?.offersCount === true ? [ConnectHeader.canCount, "1"] : [];
    return ["content-type", contentType, ...offer, ...super.fields()];
  }

  override onOpen(): void {
    this.#isOpen = true;
    this.#replay = new ReplayBuffer(this.owner);
    this.#sentCount = 0;
    for (const message of this.#toResend) this.#write(message);
    this.#toResend = [];
    if (this.#hasInputEnded) return this.endInput();
    this.call.onAccepted();
    this.onWritable();
  }

  override onWritable(): void {
    if (this.isReading) this.call.onWritable();
  }

  override send(item: unknown): void {
    const message = encodeForLater(this.context, this.method.format.request, item, "invalid_argument");
    this.#write(message);
    this.lastItemBytes = message.length;
  }

  override endInput(): void {
    this.#hasInputEnded = true;
    if (this.#isOpen) this.endBody(this.#mode?.isCounted === true ? countEnvelope(this.#sentCount) : undefined);
  }

  override onResponse(status: number, fields: readonly string[]): void {
    const mode = status === 415 ? modeAfterRefusal(this.#mode, fields, this.method.countedType) : undefined;
    if (mode === undefined) return super.onResponse(status, fields);
    this.#support.remember(mode);
    const sent = this.#isOpen ? this.#replay?.messages : this.#toResend;
    if (sent === undefined) return this.fail(cannotResend(mode, this.method.probe.path), "no");
    this.exchange.abort();
    this.#toResend = sent;
    this.#replay?.drop();
    this.#open(mode);
  }

  override deliver(bytes: Uint8Array, start: number, end: number, charge: number): void {
    // A reply item proves that a handler runs.
    if (streamsOutput(this.call.method) && !this.intake.isAtEnd) this.#replay?.drop();
    super.deliver(bytes, start, end, charge);
  }

  protected override lossIn(trailers: readonly string[]): RpcError | undefined {
    const receivedCount = parseCount(fieldOf(trailers, receivedItemsField), this.#sentCount);
    return receivedCount < this.#sentCount ? lostItems(receivedCount, this.#sentCount) : undefined;
  }

  protected override report(failure: ExchangeFailure, retriesUsed: number): void {
    // A handler may report `handled: "no"` after it has taken requests.
    const isUntouched = failure.refused || (failure.handled === "no" && this.response.status === 0);
    const held = this.#isOpen ? this.#replay?.messages : this.#toResend;
    // Before its first exchange opens, the call has read nothing from its source.
    const sentRequests = isUntouched && this.#replay !== undefined ? held : undefined;
    super.report({ ...failure, sentRequests }, retriesUsed);
  }

  protected override finish(): boolean {
    this.#replay?.drop();
    return super.finish();
  }

  #probe(callFields: readonly string[] | undefined): CountProbe {
    const { probe: template, countedType } = this.method;
    const { clock } = this.owner;
    // Deferred by a turn, so that an HTTP/1.1 pool has got the probe's socket back, or has learned that it is lost.
    const onDone = (mode?: UploadMode, error?: RpcError): void => {
      clock.after(0, () => this.#open(mode, error));
    };
    return new CountProbe({ template, countedType, callFields, support: this.#support, onDone });
  }

  /**
   * Starts the next exchange after one that has run no handler, and may have failed with `cause`. Without a `mode`, that is
   * a probe with the call's headers.
   */
  #open(mode: UploadMode | undefined, cause?: RpcError): void {
    if (!this.isReading) return;
    const { state, address } = this.owner.connection;
    this.#mode = mode;
    this.#isOpen = false;
    if (state !== "ready") {
      const error = cause ?? new RpcError("unavailable", `The connection to ${address} was closed`);
      return this.report(
        { error, handled: "no", refused: state === "draining", isConnectionLost: state === "closed" },
        0,
      );
    }
    try {
      this.start(undefined, mode === undefined ? this.#probe(this.ownFields) : this);
    } catch (error) {
      this.fail(RpcError.from(error), "no");
    }
  }

  #write(message: Uint8Array): void {
    if (!this.isReading) return;
    this.#sentCount++;
    this.#replay?.add(message);
    this.writeMessage(message);
  }
}

function cannotResend({ isCounted }: UploadMode, probePath: string): RpcError {
  return new RpcError(
    "unavailable",
    isCounted
      ? "The server needs a counted request stream, and too much was sent to resend it. Repeat the call, and let " +
          `proxies and middleware pass POST ${probePath} on to the server, also without the call's headers`
      : "The server takes no counted request stream, and too much was sent to resend it. Repeat the call: this " +
          "connection now sends plain streams",
  );
}

function lostItems(receivedCount: number, sentCount: number): RpcError {
  return new RpcError(
    "data_loss",
    `The handler received only ${receivedCount} of ${sentCount} request items, and has completed. Proxies such as ` +
      'Traefik and Caddy drop items over HTTP/1.1: use http({ httpVersion: "2" })',
  );
}
