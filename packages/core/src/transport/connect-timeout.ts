import { startPeerTimeout } from "../time/peer-timeout.ts";
import type { ConnectOptions } from "./client-transport.ts";

/**
 * The time that a slow DNS lookup may get beyond the connect timeout, in milliseconds. Resolvers repeat a lost query
 * after 5 s. With the default timeout of 3 s, a dead name server is still reported before the default deadline.
 */
const extraLookupMs = 5_000;

type Options = Pick<ConnectOptions, "clock" | "connectTimeoutMs"> & {
  readonly awaitsLookup?: (() => boolean) | undefined;
  /** Set by a transport that cannot observe its DNS lookup. The lookup then counts as running until the attempt ends. */
  readonly hidesLookup?: boolean | undefined;
};

/** The timeout of a connection attempt. It starts when created, and keeps the process alive. */
export class ConnectTimeout {
  readonly #options: Options;
  readonly #onTimeout: (afterMs: number, reason: string) => void;
  /** The host name whose lookup is running. */
  #host: string | undefined;
  #lookupMs = 0;
  #cancel: () => void;

  /** @param onTimeout gets a suffix for the error message, which is empty unless a DNS lookup is known to be running */
  constructor(options: Options, onTimeout: (afterMs: number, reason: string) => void) {
    this.#options = options;
    this.#onTimeout = onTimeout;
    this.#cancel = this.#after(options.connectTimeoutMs, () => this.#extend());
  }

  /** Records that a DNS lookup starts. Call the result when it has succeeded. */
  readonly onLookup = (host: string): (() => void) => {
    const { clock } = this.#options;
    const startMs = clock.now();
    this.#host = host;
    return () => {
      this.#host = undefined;
      this.#lookupMs = Math.round(clock.now() - startMs);
    };
  };

  stop(): void {
    this.#cancel();
  }

  /** Gives back the time of a finished lookup, or waits for a running lookup, if the client allows it. */
  #extend(): void {
    const { connectTimeoutMs, awaitsLookup, hidesLookup } = this.#options;
    if (awaitsLookup?.() !== true) this.#expire(connectTimeoutMs);
    else if (this.#host !== undefined || hidesLookup === true) {
      this.#cancel = this.#after(extraLookupMs, () => this.#expire(connectTimeoutMs + extraLookupMs));
    } else if (this.#lookupMs > 0) {
      this.#cancel = this.#after(Math.min(this.#lookupMs, extraLookupMs), () => this.#expire(connectTimeoutMs));
    } else this.#expire(connectTimeoutMs);
  }

  #expire(afterMs: number): void {
    this.#onTimeout(afterMs, this.#host === undefined ? "" : `: the DNS lookup of ${this.#host} got no answer`);
  }

  #after(ms: number, onTimeout: () => void): () => void {
    return startPeerTimeout(this.#options.clock, ms, onTimeout, { background: false });
  }
}
