import { type ByteListener, type ByteStream, RpcError } from "@pipit/core";

/** First port chosen for a listener on port 0: the start of the dynamic range of RFC 6335. */
const firstDynamicPort = 49_152;
const lastPort = 65_535;

/** Called with each new stream of a listener. */
export type Accept = (stream: ByteStream) => void;

/** The ports of one host, with their listeners. */
export class PortTable {
  readonly #host: string;
  readonly #accepts = new Map<number, Accept>();
  #nextPort: number;

  /** Creates an empty port table for `host`. Automatic port allocation (port 0) starts at `firstPort`. */
  constructor(host: string, firstPort: number = firstDynamicPort) {
    this.#host = host;
    this.#nextPort = firstPort;
  }

  /** The callback of the listener on a port, or undefined. */
  acceptAt(port: number): Accept | undefined {
    return this.#accepts.get(port);
  }

  /**
   * Listens on a port; 0 chooses a free one.
   *
   * @throws RpcError `already_exists` that names the port if it is taken
   */
  listen(requestedPort: number, accept: Accept): ByteListener {
    const port = requestedPort === 0 ? this.takePort() : requestedPort;
    const address = `${this.#host}:${port}`;
    if (this.#accepts.has(port)) {
      throw new RpcError("already_exists", `Cannot listen on ${address}: port ${port} is taken`);
    }
    this.#accepts.set(port, accept);
    return {
      address,
      host: this.#host,
      port,
      close: () => {
        if (this.#accepts.get(port) === accept) this.#accepts.delete(port);
        return Promise.resolve();
      },
    };
  }

  /** Returns a free port. Ports are allocated round-robin, to delay reuse. */
  takePort(): number {
    for (let tried = 0; tried <= lastPort; tried++) {
      const port = this.#nextPort;
      this.#nextPort = port === lastPort ? firstDynamicPort : port + 1;
      if (!this.#accepts.has(port)) return port;
    }
    throw new RpcError("resource_exhausted", `Cannot listen on ${this.#host}: every port is taken`);
  }

  clear(): void {
    this.#accepts.clear();
  }
}

/** Splits `host:port`. Returns undefined if the address does not have that form. */
export function splitAddress(address: string): { readonly host: string; readonly port: number } | undefined {
  const colon = address.lastIndexOf(":");
  const port = Number(address.slice(colon + 1));
  if (colon <= 0 || !Number.isInteger(port) || port < 1 || port > lastPort) return undefined;
  return { host: address.slice(0, colon), port };
}
