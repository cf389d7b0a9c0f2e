import { jsonVariants, withFiles } from "@pipit/codec/internal";
import { parseCount, parseHandled, PipitHeader } from "@pipit/connection/unstable";
import {
  type Code,
  type Handled,
  isRpcError,
  Metadata,
  type Method,
  RpcError,
  systemClock,
  systemRandom,
} from "@pipit/core";
import {
  assertIdempotencyKey,
  callListener,
  checkedPositive,
  checkOptions,
  codeOfHttpStatus,
  isPrintableError,
  messageOf,
  methodPath,
  type OptionNames,
  orEmptyStruct,
  parseWithinLimit,
  startPeerTimeout,
  toHex,
} from "@pipit/core/internal";
import { codeFromName } from "../rules/codes.ts";
import { EnvelopeFlag, envelopePrefixBytes, toEnvelope } from "../rules/envelope.ts";
import {
  type ConnectStatus,
  declaredErrorType,
  errorFromJson,
  parseEndStream,
  parseJson,
  typeUrlPrefix,
} from "../rules/errors.ts";
import { filesMediaType, toFilesBody } from "../rules/files.ts";
import { ConnectHeader, connectMediaType, formatTimeoutMs, mediaTypeOf, parseRetryAfterMs } from "../rules/headers.ts";
import {
  hasParameter,
  heartbeatHeader,
  heartbeatMediaType,
  heartbeatParameter,
  heartbeatTimeoutMs,
  heartbeatTimeoutText,
  lateMetadataParameter,
} from "../rules/heartbeats.ts";
import { appendMetadata, metadataOf, splitTrailers } from "../rules/metadata.ts";
import {
  hasUntypedMessages,
  parseTypedParameter,
  stringifyRequest,
  toHttpRequest,
  typedParameter,
} from "../rules/typed-json.ts";
import { bodyReader, type ReadBytes } from "./body-reader.ts";
import type { FetchCallOptions, FetchSettings, HeaderValues } from "./options.ts";

const optionNames: OptionNames<FetchCallOptions> = {
  timeoutMs: 1,
  signal: 1,
  metadata: 1,
  idempotencyKey: 1,
  onMetadata: 1,
  onEnd: 1,
};

/** An error may have this many bytes, however low `maxMessageBytes` is. */
const minErrorLimitBytes = 256 * 1024;

/** The waits before a call that a draining server refused is repeated, in ms. The second outlasts the shutdown. */
const repeatDelaysMs = [100, 1200];

/** Headers of an incoming request that describe its connection, its body or its call, and must not be passed on. */
const notForwarded =
  /^(?:host|connection|keep-alive|te|upgrade|expect|transfer-encoding|(?:content|connect|pipit)-.*)$/;

type Body = Uint8Array<ArrayBuffer> | Blob;

/** One call over `fetch`: https://connectrpc.com/docs/protocol */
export class FetchCall {
  readonly #method: Method;
  readonly #settings: FetchSettings;
  readonly #options: FetchCallOptions;
  readonly #controller = new AbortController();
  /** The error that has ended the call. React Native's `AbortSignal` has no `reason` to hold it. */
  #failure: RpcError | undefined;
  /** When each request was sent, on the clock. */
  readonly #sentAtMs: number[] = [];
  /** The files in the request. */
  readonly #files: Blob[] = [];
  #isAbandoned = false;
  #handled: Handled = "no";
  #metadata: Metadata | undefined;
  #trailers: Metadata | undefined;

  constructor(method: Method, settings: FetchSettings, options: FetchCallOptions) {
    this.#method = method;
    this.#settings = settings;
    this.#options = options;
  }

  /** Cancels a stream whose reader has left. A pending read then ends without an error. */
  abandon(): void {
    this.#isAbandoned = true;
    this.#abort("cancelled", "The caller stopped reading");
  }

  #abort(code: Code, message: string, cause?: unknown): void {
    this.#fail(new RpcError(code, message, { cause }));
  }

  #fail(error: RpcError): void {
    this.#controller.abort((this.#failure ??= error));
  }

  #throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Waits for `promise`, unless the call ends first. */
  #race<T>(promise: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#controller.signal.addEventListener("abort", () => this.#failure && reject(this.#failure));
      promise.then(resolve, reject);
    });
  }

  /** Makes the call. Yields the replies of a stream, and returns the reply of any other call. */
  async *run(request: unknown): AsyncGenerator<unknown, unknown> {
    const method = this.#method;
    const options = this.#options;
    const isStream = method.kind === "server_stream";
    checkOptions(`A call of ${method.name}`, options, optionNames);
    const defaultMs = method.timeoutMs ?? (isStream ? Infinity : this.#settings.timeoutMs);
    const givenMs = options.timeoutMs ?? defaultMs;
    // A timeout that was computed from a deadline may have run out.
    const timeoutMs = givenMs <= 0 ? 0 : checkedPositive("timeoutMs", givenMs);
    const startMs = systemClock.now();
    const cancel = (): void => this.#abort("cancelled", "The call was cancelled", options.signal?.reason);
    const expire = (): void => this.#abort("deadline_exceeded", `Deadline exceeded after ${timeoutMs} ms`);
    if (options.signal?.aborted) cancel();
    options.signal?.addEventListener("abort", cancel);
    const stopTimer = timeoutMs < Infinity ? systemClock.after(timeoutMs, expire) : undefined;
    let error: RpcError | undefined;
    let isComplete = false;
    try {
      const response = await this.#race(this.#send(request, isStream, startMs + timeoutMs));
      const reply = yield* this.#receive(response, isStream);
      isComplete = true;
      return reply;
    } catch (thrown) {
      if (isControlFlow(thrown)) throw thrown;
      this.#fail(isRpcError(thrown) ? thrown : networkError(thrown));
    } finally {
      stopTimer?.();
      options.signal?.removeEventListener("abort", cancel);
      if (!isComplete && this.#failure === undefined) this.#abort("cancelled", "The caller stopped waiting");
      error = this.#end(isComplete ? undefined : this.#failure, startMs);
    }
    if (this.#isAbandoned) return undefined;
    throw error as RpcError;
  }

  async #send(request: unknown, isStream: boolean, deadlineMs: number): Promise<Response> {
    const { headers, body } = await this.#prepare(request, isStream);
    for (let repeats = 0; ; repeats++) {
      const response = await this.#post(headers, body, deadlineMs).catch((error: unknown) => {
        // The server that refused the call was the only one, and has stopped listening.
        if (repeats > 0 && (error as { cause?: { code?: unknown } })?.cause?.code === "ECONNREFUSED")
          this.#handled = "no";
        throw error;
      });
      const delayMs = repeatDelaysMs[repeats];
      // No status proves that a call did not run, since a proxy or a handler may have chosen it.
      if (delayMs === undefined || !response.headers.has(ConnectHeader.draining)) return response;
      this.#handled = "no";
      response.body?.cancel().catch(() => undefined);
      this.#throwIfFailed();
      let stopTimer: (() => void) | undefined;
      const waitMs = Math.min(delayMs, (deadlineMs - systemClock.now()) / 2);
      await this.#race(new Promise<void>((resolve) => (stopTimer = systemClock.after(waitMs, resolve)))).finally(
        stopTimer,
      );
    }
  }

  async #prepare(request: unknown, isStream: boolean): Promise<{ headers: Headers; body: Body }> {
    const method = this.#method;
    const { headers: common } = this.#settings;
    const { metadata, idempotencyKey } = this.#options;
    this.#throwIfFailed();
    const headers = new Headers();
    let message: Uint8Array<ArrayBuffer>;
    try {
      const stringify = (): string => stringifyRequest(method.request, orEmptyStruct(request, method.request));
      message = new TextEncoder().encode(withFiles(this.#files, stringify));
      // Only `Headers` has `forEach`. Next.js wraps it in a proxy, and a polyfill has its own class.
      const isHeaders = typeof (metadata as Partial<Headers> | undefined)?.forEach === "function";
      const forwarded = isHeaders && (Object.fromEntries(entriesOf(metadata as Headers)) as Record<string, string>);
      appendMetadata(headers, new Metadata(forwarded || metadata));
      if (method.idempotency === "once") {
        // Browsers resend a request if a reused connection fails, so every call needs a key.
        const key = idempotencyKey ?? toHex(systemRandom.bytes(16));
        assertIdempotencyKey(key);
        headers.set(PipitHeader.idempotencyKey, key);
      }
    } catch (cause) {
      throw new RpcError("invalid_argument", messageOf(cause), { cause });
    }
    let contentType = connectMediaType("json", isStream);
    const blob = this.#files.length > 0 ? toFilesBody(message, this.#files, isStream) : undefined;
    if (blob) contentType = filesMediaType(isStream) + typedParameter;
    else if (hasUntypedMessages(method)) [contentType, message] = toHttpRequest(message, contentType);
    assertSize("Request", blob?.size ?? message.length, this.#settings.maxMessageBytes);
    try {
      for (const [name, value] of entriesOf((typeof common === "function" ? await common() : common) ?? {}))
        if (value !== undefined && !headers.has(name)) headers.set(name, value);
    } catch (cause) {
      if (isControlFlow(cause)) throw cause;
      // The message of `cause` may quote a token.
      throw new RpcError("unauthenticated", "Option headers failed, or gave an invalid header", { cause });
    }
    headers.set("content-type", contentType);
    headers.set(ConnectHeader.version, "1");
    headers.set(ConnectHeader.dialect, "contract");
    if (isStream) {
      const { location, navigator } = globalThis as { location?: object; navigator?: { product?: string } };
      // A cookie jar reads only response headers, so a heartbeat must not send those before the handler does.
      const mayStoreCookies = this.#settings.fetch !== undefined || navigator?.product === "ReactNative";
      // Only pages and their workers have a location, and are subject to CORS.
      if (location === undefined) headers.set(heartbeatHeader, mayStoreCookies ? "wait" : "1");
      else headers.set("accept", `${headers.get("accept") ?? "*/*"}, ${heartbeatMediaType}`);
    }
    return { headers, body: blob ?? (isStream ? toEnvelope(0, message) : message) };
  }

  async #post(headers: Headers, body: Body, deadlineMs: number): Promise<Response> {
    const method = this.#method;
    const { url, credentials, fetch = globalThis.fetch } = this.#settings;
    this.#throwIfFailed();
    const remainingMs = deadlineMs - systemClock.now();
    if (remainingMs <= 0) throw new RpcError("deadline_exceeded", "Deadline exceeded before the call was sent");
    const timeout = formatTimeoutMs(remainingMs);
    if (timeout !== undefined) headers.set(ConnectHeader.timeout, timeout);
    this.#sentAtMs.push(systemClock.now());
    this.#handled = "maybe";
    return fetch(`${url}/${encodeURIComponent(method.service)}/${encodeURIComponent(method.name)}`, {
      method: "POST",
      headers,
      body,
      signal: this.#controller.signal,
      // A redirect would take the headers to another host, or turn the call into a GET of a login page.
      redirect: "manual",
      ...(credentials && { credentials }),
    });
  }

  async *#receive(response: Response, isStream: boolean): AsyncGenerator<unknown, unknown> {
    const { status } = response;
    const { maxMessageBytes } = this.#settings;
    const maxErrorBytes = Math.max(maxMessageBytes, minErrorLimitBytes);
    const contentType = response.headers.get("content-type") ?? "";
    // The timeout runs only while the caller waits for bytes, and a stall of this process hardly counts.
    const startTimeout = (): (() => void) =>
      startPeerTimeout(systemClock, heartbeatTimeoutMs, () => this.#abort("unavailable", heartbeatTimeoutText));
    const hasHeartbeats = hasParameter(contentType, heartbeatParameter);
    const read = bodyReader(response, this.#controller.signal, hasHeartbeats ? startTimeout : undefined);
    const fields = [...response.headers].flat();
    const { headers, trailers } = splitTrailers(fields);
    if (!hasParameter(contentType, lateMetadataParameter)) this.#reportMetadata(headers);
    if (!isStream) this.#trailers = metadataOf(trailers);
    const mediaType = mediaTypeOf(contentType);
    if (status !== 200) {
      const body = mediaType === "application/json" ? await read(maxErrorBytes + 1) : new Uint8Array();
      const json = parseJson(body);
      const code = codeOfHttpStatus(status);
      const retryAfterMs = parseRetryAfterMs(response.headers.get("retry-after"));
      if (json !== undefined) {
        let failure = errorFromJson(json, code);
        if (status === 415 && this.#files.length > 0)
          failure = { ...failure, message: `The server may be too old for files: ${failure.message}` };
        // Without a code of Connect, the error is a gateway's.
        const isForeign = codeFromName((json as { code?: unknown }).code) === undefined;
        throw this.#serverError(failure, fields, retryAfterMs, isForeign ? status : undefined);
      }
      // Browsers report a redirect as status 0.
      const isRedirect = status === 0 || (status >= 300 && status < 400);
      const excess = body.length > maxErrorBytes ? `: Reply exceeds ${maxErrorBytes} bytes (maxMessageBytes)` : "";
      throw new RpcError(code, isRedirect ? "The server redirected the call" : `HTTP status ${status}${excess}`, {
        retryAfterMs,
      });
    }
    if (mediaType !== connectMediaType("json", isStream))
      throw new RpcError("unknown", `The response has the content type "${mediaType}": check the option url`);
    const { typed, unmarked } = jsonVariants(this.#method.response);
    if (!isStream) {
      const codec = parseTypedParameter(contentType) === undefined ? typed : unmarked;
      const body = await read(maxMessageBytes + 1);
      this.#handled = "yes";
      assertSize("Reply", body.length, maxMessageBytes);
      return this.#method.kind === "oneway" ? undefined : parseWithinLimit(codec, body, "Reply");
    }
    for (;;) {
      const prefix = await readExactly(read, envelopePrefixBytes);
      const flags = prefix[0];
      const size = new DataView(prefix.buffer, prefix.byteOffset).getUint32(1);
      const isEnd = flags === EnvelopeFlag.endStream;
      if (flags === 0) this.#handled = "yes";
      else if (!isEnd && flags !== EnvelopeFlag.heartbeat)
        throw new RpcError("internal", `Unsupported envelope flags ${flags}`);
      assertSize("Reply", size, flags === 0 ? maxMessageBytes : maxErrorBytes);
      const message = await readExactly(read, size);
      if (flags === EnvelopeFlag.heartbeat) {
        if (size > 0) this.#reportMetadata([...headers, ...parseEndStream(message).fields]);
        continue;
      }
      this.#reportMetadata(headers);
      if (isEnd) return this.#endStream(message, read);
      yield parseWithinLimit(typed, message, "Reply");
    }
  }

  /** Passes the response metadata to the caller, unless that has happened. */
  #reportMetadata(fields: readonly string[]): void {
    if (this.#metadata !== undefined) return;
    const metadata = (this.#metadata = metadataOf(fields));
    callListener(() => this.#options.onMetadata?.(metadata));
  }

  async #endStream(message: Uint8Array, read: ReadBytes): Promise<void> {
    const { error, fields } = parseEndStream(message);
    this.#trailers = metadataOf(fields);
    // The runtime reuses an HTTP/1.1 connection only if the body was read to its end.
    await read(1).catch(() => undefined);
    if (error !== undefined) throw this.#serverError(error, fields);
    this.#handled = "yes";
  }

  #serverError(
    { code, message, details }: ConnectStatus,
    fields: readonly string[],
    retryAfterMs?: number,
    foreignStatus?: number,
  ): RpcError {
    const field = (name: string): string | undefined => fields.find((_, i) => i % 2 === 1 && fields[i - 1] === name);
    const handled = field(PipitHeader.handled);
    this.#handled = handled === "refused" ? "no" : (parseHandled(handled) ?? this.#handled);
    const pushbackMs = parseCount(field("grpc-retry-pushback-ms"), -1);
    const text =
      foreignStatus === undefined ? message || code : `HTTP status ${foreignStatus}${message && `: ${message}`}`;
    let declared: { error: string; data: unknown } | undefined;
    for (const [error, source] of Object.entries(this.#method.errors)) {
      const detail = details.find(({ typeUrl }) => typeUrl === typeUrlPrefix + declaredErrorType(error));
      if (detail !== undefined)
        declared ??= {
          error,
          data: parseWithinLimit(jsonVariants(source).typed, detail.value, `Data of the error ${error}`),
        };
    }
    return new RpcError(code, text, {
      ...declared,
      serverMessage: message,
      details: details.length > 0 ? details : undefined,
      metadata: this.#trailers,
      retryAfterMs: pushbackMs < 0 ? retryAfterMs : pushbackMs,
    });
  }

  /** Reports the end of the call to `onEnd`. Returns the error with the call's context added. */
  #end(failure: RpcError | undefined, startMs: number): RpcError | undefined {
    const elapsedMs = systemClock.now() - startMs;
    const { service, name: method } = this.#method;
    const target = this.#settings.url;
    const handled = this.#handled;
    const outcome = failure && { code: failure.code, message: failure.message, handled };
    const refusal = { code: "unavailable", message: "The server is shutting down", handled: "no" } as const;
    const starts = this.#sentAtMs.map((atMs, i) => (i === 0 ? 0 : atMs - startMs));
    const attempts = starts.map((startedAtMs, i) => ({
      attempt: i + 1,
      endpoint: target,
      reason: "fetch",
      startedAtMs,
      elapsedMs: (starts[i + 1] ?? elapsedMs) - startedAtMs,
      ...(i + 1 < starts.length ? refusal : outcome),
    }));
    const record = { service, method, target, elapsedMs, waitedMs: 0, attempts, decisions: [] };
    const context = { service, method, target, elapsedMs, attempt: attempts.length, handled, record };
    const error = failure && RpcError.with(failure, `${methodPath(this.#method)}: ${failure.message}`, context);
    callListener(() => this.#options.onEnd?.({ metadata: this.#metadata, trailers: this.#trailers, record, error }));
    return error;
  }
}

/** A `Headers` object is often that of the request that the caller is serving, such as Next.js's `headers()`. */
function entriesOf(values: HeaderValues): (readonly [string, string | undefined])[] {
  return Symbol.iterator in values ? [...values].filter(([name]) => !notForwarded.test(name)) : Object.entries(values);
}

/** Whether Next.js threw this to redirect, or to render a page dynamically. It recognizes such errors by `digest`. */
function isControlFlow(thrown: unknown): boolean {
  return isPrintableError(thrown) && "digest" in thrown && typeof thrown.digest === "string";
}

function networkError(cause: unknown): RpcError {
  // Node's `fetch` has the reason in the `cause` of its error.
  const reason = messageOf(isPrintableError(cause) ? (cause.cause ?? cause) : cause);
  return new RpcError("unavailable", `Network error: ${reason}`, { cause });
}

function assertSize(what: string, size: number, maxBytes: number): void {
  if (size > maxBytes) throw new RpcError("resource_exhausted", `${what} exceeds ${maxBytes} bytes (maxMessageBytes)`);
}

async function readExactly(read: ReadBytes, size: number): Promise<Uint8Array> {
  const bytes = await read(size);
  if (bytes.length < size) throw new RpcError("unavailable", "The stream was cut off before its end");
  return bytes;
}
