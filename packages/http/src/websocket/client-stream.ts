import { type ByteStream, type ByteStreamHandler, type Clock, RpcError, type StreamPeer } from "@pipit/core";
import { warn } from "@pipit/core/internal";
import { observePageReturn } from "./page-return.ts";

/** The members of the standard `WebSocket` that Pipit uses. The `ws` package has them too. */
export interface WebSocketLike {
  binaryType: string;
  readonly bufferedAmount: number;
  send(data: Uint8Array): void;
  close(): void;
  /** Closes without a handshake. Only `ws` has it. */
  terminate?(): void;
  addEventListener(type: "open" | "message" | "error" | "close", listener: (event: object) => void): void;
}

/** The backpressure threshold for `write`, as for TCP. */
const highWaterMarkBytes = 65_536;

/** How often a full send buffer is checked, in milliseconds. A WebSocket has no drain event. */
const drainPollMs = 4;

const abnormalClosure = 1006;

/** The client's end of a WebSocket. It cannot pause, so only the protocol's flow control bounds what arrives. */
export class WebSocketClientStream implements ByteStream {
  readonly peer: StreamPeer;
  /** Resolves when the WebSocket is open. Rejects with `unavailable`, or with the error passed to `destroy`. */
  readonly opened: Promise<this>;
  readonly #socket: WebSocketLike;
  readonly #clock: Clock;
  readonly #hasOpenedBefore: boolean;
  readonly #stopObservingPage = observePageReturn(() => this.#onPageReturn());
  #handler: ByteStreamHandler | undefined;
  /** Events that wait until the stream has been started. Undefined after that. */
  #early: (() => void)[] | undefined = [];
  #rejectOpen: ((error: unknown) => void) | undefined;
  /** Set while `onDrain` is due. */
  #stopPoll: (() => void) | undefined;
  #isWritable = true;
  #isClosed = false;

  /** @param hasOpenedBefore whether an earlier WebSocket to this URL has opened, which proves the server's settings */
  constructor(socket: WebSocketLike, url: string, clock: Clock, hasOpenedBefore = false) {
    const { protocol, hostname } = new URL(url);
    const local = /^(?:(?:.+\.)?localhost|127(?:\.\d+){3}|\[::1\])$/.test(hostname);
    this.peer = { address: url, secure: protocol === "wss:", local };
    this.#socket = socket;
    this.#clock = clock;
    this.#hasOpenedBefore = hasOpenedBefore;
    this.opened = new Promise((resolve, reject) => {
      this.#rejectOpen = reject;
      socket.addEventListener("open", () => {
        this.#rejectOpen = undefined;
        resolve(this);
      });
    });
    socket.binaryType = "arraybuffer";
    socket.addEventListener("message", (event) => this.#onMessage((event as { data: unknown }).data));
    socket.addEventListener("error", (event) => this.#onFailure((event as { message?: string }).message));
    socket.addEventListener("close", (event) => {
      const { code, reason } = event as { code: number; reason: string };
      if (code !== 1000) return this.#onFailure(code === abnormalClosure ? "" : `close code ${code} ${reason}`.trim());
      if (!this.#isClosed) this.#emit(() => this.#handler?.onEnd());
      this.#close(undefined);
    });
  }

  get unsentBytes(): number {
    return this.#socket.bufferedAmount;
  }

  start(handler: ByteStreamHandler): void {
    this.#handler = handler;
    this.#clock.soon(() => {
      const early = this.#early ?? [];
      this.#early = undefined;
      for (const event of early) this.#emit(event);
    });
  }

  write(bytes: Uint8Array): boolean {
    if (!this.#isWritable) return true;
    this.#socket.send(bytes);
    if (this.unsentBytes < highWaterMarkBytes) return true;
    this.#stopPoll ??= this.#clock.after(drainPollMs, () => this.#checkDrain());
    return false;
  }

  writeAll(parts: readonly Uint8Array[]): boolean {
    return parts.map((part) => this.write(part)).every(Boolean);
  }

  end(): void {
    this.#isWritable = false;
    this.#socket.close();
  }

  destroy(error?: Error): void {
    this.#close(error);
    if (this.#socket.terminate === undefined) this.#socket.close();
    else this.#socket.terminate();
  }

  pause(): void {}

  resume(): void {}

  #onMessage(data: unknown): void {
    if (this.#isClosed) return;
    if (typeof data === "string") return this.destroy(this.#error("expected binary messages, got text"));
    this.#emit(() => this.#handler?.onData(new Uint8Array(data as ArrayBuffer)));
    // Timers of a background tab fire once a second at most, but messages arrive in time.
    this.#checkDrain();
  }

  #checkDrain(): void {
    if (this.#stopPoll === undefined) return;
    this.#stopPoll();
    this.#stopPoll = this.unsentBytes > 0 ? this.#clock.after(drainPollMs, () => this.#checkDrain()) : undefined;
    if (this.#stopPoll === undefined) this.#handler?.onDrain();
  }

  /**
   * A browser closes the WebSockets of a page that it suspends, but reports that only after the page has run again.
   * A call in between would get no reply. Closing as the page is left instead would lose the page's last calls.
   */
  #onPageReturn(): void {
    const error = this.#error("the browser suspended the page");
    const handler = this.#handler;
    // `destroy` would notify the handler later, after the page's listeners have made their calls.
    this.#handler = undefined;
    this.destroy(error);
    handler?.onClose(error);
  }

  /** Closes after a failure. Browsers hide its cause from scripts, so the error names the likely causes. */
  #onFailure(cause: string | undefined): void {
    this.#close(this.#error(cause || this.#likelyCause()));
  }

  #likelyCause(): string {
    if (this.#rejectOpen === undefined) return "the connection was lost";
    if (this.#hasOpenedBefore) return "could not reconnect; the server or the network may be down";
    return "check that the server is reachable, sets webSocket: true, and lists this page in origins";
  }

  #error(problem: string): RpcError {
    const handled = this.#rejectOpen === undefined ? "maybe" : "no";
    return new RpcError("unavailable", `WebSocket to ${this.peer.address} failed: ${problem}`, { handled });
  }

  #close(error: Error | undefined): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#stopObservingPage?.();
    this.#isWritable = false;
    this.#stopPoll?.();
    this.#stopPoll = undefined;
    this.#rejectOpen?.(error ?? this.#error("closed during the handshake"));
    this.#clock.soon(() => this.#emit(() => this.#handler?.onClose(error)));
  }

  /** Delivers an event. An exception closes this connection: from a listener of `ws`, it would end the process. */
  #emit(event: () => void): void {
    if (this.#early !== undefined) {
      this.#early.push(event);
      return;
    }
    try {
      event();
    } catch (error) {
      warn(error);
      this.destroy(
        new RpcError("internal", `Unexpected error on the WebSocket to ${this.peer.address}`, { cause: error }),
      );
    }
  }
}
