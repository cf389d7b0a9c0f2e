// The parts of `node:net` and `node:dgram` that gossip uses, on the simulated network.
import { EventEmitter } from "node:events";
import type { ByteListener, ByteStream } from "@pipit/core";
import { ignore } from "./environment.ts";
import type { Resources } from "./resources.ts";

export class TcpSocket extends EventEmitter {
  readonly writableLength: number = 0;
  readonly #closing = new AbortController();
  readonly #unsent: Uint8Array[] = [];
  #stream: ByteStream | undefined;

  get destroyed(): boolean {
    return this.#closing.signal.aborted;
  }

  connect(from: Resources, address: string): this {
    from.connect(address, { signal: this.#closing.signal, clock: from.clock }).then(
      (stream) => this.start(stream),
      (error: Error) => {
        if (!this.destroyed) this.emit("error", error.cause ?? error);
      },
    );
    return this;
  }

  start(stream: ByteStream): void {
    if (this.destroyed) return stream.destroy();
    this.#stream = stream;
    this.emit("connect");
    const close = (): void => this.destroy();
    stream.start({
      onData: (bytes) => this.emit("data", Buffer.from(bytes)),
      onDrain: ignore,
      onEnd: close,
      onClose: close,
    });
    for (const bytes of this.#unsent) stream.write(bytes);
  }

  write(bytes: Uint8Array): void {
    if (this.#stream === undefined) this.#unsent.push(bytes);
    else this.#stream.write(bytes);
  }

  destroy(): void {
    if (this.destroyed) return;
    this.#closing.abort();
    this.#stream?.destroy();
    process.nextTick(() => this.emit("close"));
  }
}

export class TcpServer extends EventEmitter {
  readonly #memberAt: (ip: string) => Resources;
  #listener: ByteListener | undefined;

  constructor(memberAt: (ip: string) => Resources) {
    super();
    this.#memberAt = memberAt;
  }

  async listen({ host, port }: { host: string; port: number }, onListening: () => void): Promise<void> {
    this.#listener = await this.#memberAt(host).listen({ port }, (stream) => {
      const socket = new TcpSocket();
      this.emit("connection", socket);
      socket.start(stream);
    });
    onListening();
  }

  address(): ByteListener | undefined {
    return this.#listener;
  }

  async close(onClosed: () => void): Promise<void> {
    await this.#listener?.close();
    onClosed();
  }
}

/** Emits `bind` and `send`, for its network to deliver the datagrams. */
export class UdpSocket extends EventEmitter {
  readonly setRecvBufferSize: () => void = ignore;

  bind({ address }: { address: string }, onBound: () => void): void {
    this.emit("bind", address);
    onBound();
  }

  send(bytes: Uint8Array, _port: number, ip: string): void {
    this.emit("send", bytes, ip);
  }

  close(): void {
    this.removeAllListeners();
  }
}
