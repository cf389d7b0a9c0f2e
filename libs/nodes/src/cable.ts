import { tcpStreams } from "@pipit/transport-tcp";
import type { Transport } from "pipit";
import { createTransport, memoryTransport } from "pipit/testing";

type ByteTransport = ReturnType<typeof tcpStreams>;
type ByteStream = Awaited<ReturnType<ByteTransport["connect"]>>;
type ByteStreamHandler = Parameters<ByteStream["start"]>[0];

/**
 * The cable between a node and its network. While it is pulled, no byte passes in either direction, and neither end is told: connections stay
 * open and silent. What was sent meanwhile arrives when it is plugged in again, as TCP would send it again.
 */
export class Cable {
  readonly transport: Transport;
  /** A node reaches itself without a cable. */
  readonly #own = new Map<string, ReturnType<typeof memoryTransport>>();
  #pulled = false;
  #held: (() => void)[] = [];

  constructor(streams: ByteTransport = tcpStreams()) {
    this.transport = createTransport({
      name: "cable",
      connect: async (address, options) => {
        const own = this.#own.get(address);
        if (own !== undefined) return own.connect(own.address, options);
        if (this.#pulled) await this.#pluggedIn(options.signal);
        return this.#attach(await streams.connect(address, options));
      },
      listen: async (where, accept, options) => {
        const listener = await streams.listen(where, (stream) => accept(this.#attach(stream)), options);
        const own = memoryTransport();
        await own.listen({}, accept);
        this.#own.set(listener.address, own);
        return listener;
      },
    });
  }

  pull(): void {
    this.#pulled = true;
  }

  plugIn(): void {
    this.#pulled = false;
    for (const pass of this.#held.splice(0)) pass();
  }

  #pluggedIn(signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      signal.addEventListener("abort", () => reject(signal.reason as Error), { once: true });
      this.#held.push(resolve);
    });
  }

  /** A stream whose bytes and events pass now, or when the cable is plugged in again. */
  #attach(stream: ByteStream): ByteStream {
    const pass = (fn: () => void): void => {
      if (this.#pulled) this.#held.push(fn);
      else fn();
    };
    let handler: ByteStreamHandler | undefined;
    const tell = (event: (to: ByteStreamHandler) => void): void =>
      pass(() => {
        if (handler !== undefined) event(handler);
      });
    const send = (write: () => boolean): boolean => {
      if (!this.#pulled) return write();
      this.#held.push(write);
      return true;
    };
    return {
      peer: stream.peer,
      get unsentBytes() {
        return stream.unsentBytes;
      },
      start(owner) {
        handler = owner;
        stream.start({
          onData: (chunk) => tell((to) => to.onData(chunk)),
          onDrain: () => tell((to) => to.onDrain()),
          onEnd: () => tell((to) => to.onEnd()),
          onClose: (error) => tell((to) => to.onClose(error)),
        });
      },
      write: (bytes) => send(() => stream.write(bytes)),
      writeAll: (parts) => send(() => stream.writeAll(parts)),
      end: () => pass(() => stream.end()),
      destroy: (error) => {
        if (!this.#pulled) return stream.destroy(error);
        // This end is closed at once. The other one hears of it later.
        const owner = handler;
        handler = undefined;
        setImmediate(() => owner?.onClose(error));
        this.#held.push(() => stream.destroy());
      },
      pause: () => stream.pause(),
      resume: () => stream.resume(),
      ref: () => stream.ref?.(),
      unref: () => stream.unref?.(),
    };
  }
}
