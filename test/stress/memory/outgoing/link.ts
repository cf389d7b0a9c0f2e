import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";

/**
 * Relays clients to a server, and can stop reading the server's bytes. The server's side is a Unix socket, because the
 * kernel would buffer megabytes of a TCP connection.
 */
export class Link {
  readonly #listener: Server;
  /** The sockets to the server, with the bytes that each may still read. */
  readonly #allowances = new Map<Socket, number>();
  #isFrozen = false;

  constructor(path: string) {
    this.#listener = createServer({ noDelay: true }, (client) => {
      client.on("error", () => {});
      if (this.#isFrozen) client.resume();
      else this.#relay(client, connect(path));
    });
  }

  /** Stops reading. A client that then suspects its connection cannot open another. */
  freeze(): void {
    this.#isFrozen = true;
    this.allow(0);
  }

  get connectionCount(): number {
    return this.#allowances.size;
  }

  /** Whether every connection has read what it was allowed. */
  get isPaused(): boolean {
    return [...this.#allowances.values()].every((bytes) => bytes <= 0);
  }

  /** Returns the address for clients. */
  async listen(): Promise<string> {
    await once(this.#listener.listen(0, "127.0.0.1"), "listening");
    return `127.0.0.1:${(this.#listener.address() as AddressInfo).port}`;
  }

  /** Lets each open connection read about `bytes` more, and then stop. */
  allow(bytes: number): void {
    for (const server of this.#allowances.keys()) this.#setAllowance(server, bytes);
  }

  /** Breaks all connections, and refuses new ones. */
  close(): void {
    this.#listener.close();
    for (const server of this.#allowances.keys()) server.destroy();
  }

  #relay(client: Socket, server: Socket): void {
    this.#allowances.set(server, Infinity);
    client.pipe(server);
    server.on("data", (chunk) => {
      client.write(chunk);
      this.#setAllowance(server, (this.#allowances.get(server) ?? 0) - chunk.length);
    });
    client.on("close", () => server.destroy());
    server.on("error", () => {});
    server.on("close", () => {
      this.#allowances.delete(server);
      client.destroy();
    });
  }

  #setAllowance(server: Socket, bytes: number): void {
    this.#allowances.set(server, bytes);
    if (bytes > 0) server.resume();
    else server.pause();
  }
}
