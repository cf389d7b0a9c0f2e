import type { UnaryServerCall } from "@pipit/connection/unstable";
import { type ListenAddress, type Listener, type ListenOptions, RpcError } from "@pipit/core";
import { formatAddress } from "@pipit/core/internal";
import type { DatagramHandler, DatagramSocket, DatagramSockets, SocketAddress } from "../sockets/sockets.ts";

/** How long a draining server still runs one-way calls, in milliseconds. Their senders would not learn of a refusal. */
const onewayGraceMs = 2000;

/** A bound datagram socket and its open calls. It drains and closes; a subclass parses the datagrams. */
export abstract class DatagramListener implements Listener, DatagramHandler {
  readonly connections = 0;
  address = "";
  host = "";
  port = 0;
  protected readonly options: ListenOptions;
  protected socket: DatagramSocket | undefined = undefined;
  protected readonly calls: Set<UnaryServerCall> = new Set();
  #drainedAtMs: number | undefined;
  readonly #onClosed: (() => void)[] = [];
  #stopTimer: (() => void) | undefined;

  constructor(options: ListenOptions) {
    this.options = options;
  }

  abstract onDatagram(bytes: Uint8Array, from: SocketAddress): void;

  /** Opens the socket. Rejects with an `RpcError` that names the address. */
  async bind(sockets: DatagramSockets, where: ListenAddress): Promise<this> {
    this.socket = await sockets.bind(where, this);
    ({ address: this.host, port: this.port } = this.socket);
    this.address = formatAddress(this.host, this.port);
    return this;
  }

  async drain(): Promise<void> {
    if (this.socket === undefined) return;
    this.#drainedAtMs ??= this.options.clock.now();
    const closed = new Promise<void>((resolve) => this.#onClosed.push(resolve));
    this.closeIfDrained();
    await closed;
  }

  destroy(): void {
    const error = new RpcError("unavailable", "The server is shutting down", { handled: "maybe" });
    for (const call of this.calls) {
      const { handler } = call;
      call.fail(error, undefined, 0);
      handler?.onCancel(error);
    }
    this.#stopTimer?.();
    this.socket?.close();
    this.socket = undefined;
    for (const resolve of this.#onClosed.splice(0)) resolve();
  }

  /** Returns the error that refuses a new call, if the server is draining. */
  protected drainError(isOneway: boolean): RpcError | undefined {
    if (this.#drainedAtMs === undefined) return undefined;
    if (isOneway && this.options.clock.now() < this.#drainedAtMs + onewayGraceMs) return undefined;
    return new RpcError("unavailable", "The server is shutting down");
  }

  /** Passes a call to the server once `identity`, the result of `authenticate`, is known, or calls `reject`. */
  protected dispatch(
    call: UnaryServerCall,
    owner: { identity: unknown },
    identity: Promise<unknown> | undefined,
    reject: () => void,
  ): void {
    if (identity === undefined) this.options.acceptor.onCall(call);
    // Most calls have ended by now.
    if (call.open) this.calls.add(call);
    identity?.then((known) => {
      owner.identity = known;
      return call.open && this.options.acceptor.onCall(call);
    }, reject);
  }

  protected untrack(call: UnaryServerCall): void {
    this.calls.delete(call);
    this.closeIfDrained();
  }

  /** The earliest time at which a draining server without open calls may close. */
  protected quietAtMs(): number {
    return 0;
  }

  protected closeIfDrained(): void {
    if (this.#drainedAtMs === undefined || this.calls.size > 0 || this.socket === undefined) return;
    const { clock } = this.options;
    this.#stopTimer?.();
    // In two iterations of the event loop, the socket reads and delivers the datagrams that have already arrived.
    this.#stopTimer = clock.after(Math.max(0, this.quietAtMs() - clock.now()), () => {
      this.#stopTimer = clock.after(0, () => this.calls.size === 0 && this.destroy());
    });
  }
}
