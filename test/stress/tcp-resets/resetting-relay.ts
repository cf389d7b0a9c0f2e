import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "../../../tooling/free-port.ts";

/** When a relay resets its connections. */
export interface ResetPoint {
  /**
   * - `before`: the server receives the request, if there is one, and the client no byte of the response.
   * - `during`: the client receives the first half of the response.
   * - `after`: the client receives the whole response.
   */
  readonly moment: "before" | "during" | "after";
  /** Counts from 1, over all connections. Each chunk from a server is a response, also a handshake or an event. */
  readonly response: number;
}

/** A peer that finds data and a reset at once may report the end of the stream instead of ECONNRESET. */
const readDelayMs = 5;
/** How long the ports are closed after a reset. */
const outageMs = 30;
/** The ports of closed relays. `freePort` reserves each until the process exits, and has too few for every relay. */
const sparePorts: number[] = [];

/**
 * Forwards connections on loopback, and fails once, as a crashing load balancer does. It sends a TCP reset to both
 * sides of every connection and closes its ports, so that an immediate reconnect gets ECONNREFUSED. It then listens
 * again and resets the first connection, so that a later reconnect fails too. After that it forwards as before.
 */
export class ResettingRelay implements AsyncDisposable {
  /** The number of responses so far. */
  responses = 0;
  /** Whether the reset point has been reached. */
  hasReset = false;
  readonly #listeners = new Map<number, Server>();
  readonly #sockets = new Set<Socket>();
  #point: ResetPoint | undefined;
  #state: "forwarding" | "resetting" | "refusing" = "forwarding";
  #outage: Promise<void> | undefined;

  /** Without a point, the relay only counts the responses. */
  constructor(point?: ResetPoint) {
    this.#point = point;
  }

  /** Whether every connection has closed. */
  get isIdle(): boolean {
    return this.#sockets.size === 0;
  }

  /** Opens a port on 127.0.0.1 that leads to `serverPort`, and returns it. All ports of a relay fail together. */
  async to(serverPort: number): Promise<number> {
    const port = sparePorts.shift() ?? (await freePort());
    const listener = createServer({ noDelay: true, allowHalfOpen: true }, (client) => this.#accept(client, serverPort));
    await once(listener.listen(port, "127.0.0.1"), "listening");
    this.#listeners.set(port, listener);
    return port;
  }

  /** Waits for the end of an outage. No later connection is reset or refused. */
  async heal(): Promise<void> {
    this.#point = undefined;
    await this.#outage;
    this.#state = "forwarding";
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.heal();
    for (const listener of this.#listeners.values()) listener.close();
    for (const socket of this.#sockets) socket.destroy();
    sparePorts.push(...this.#listeners.keys());
  }

  #accept(client: Socket, serverPort: number): void {
    this.#track(client);
    if (this.#state === "resetting") return;
    if (this.#state === "refusing") {
      this.#state = "forwarding";
      client.resetAndDestroy();
      return;
    }
    const server = connect({ host: "127.0.0.1", port: serverPort, noDelay: true, allowHalfOpen: true });
    this.#track(server);
    this.#forward(client, server, (chunk) => this.#passRequest(chunk));
    this.#forward(server, client, (chunk) => this.#passResponse(chunk));
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    // Each error is followed by `close`.
    socket.on("error", () => {}).on("close", () => this.#sockets.delete(socket));
  }

  #forward(from: Socket, to: Socket, pass: (chunk: Buffer) => Buffer): void {
    const isForwarding = (): boolean => this.#state !== "resetting";
    from.on("data", (chunk: Buffer) => isForwarding() && to.write(pass(chunk)));
    from.on("end", () => isForwarding() && to.end());
    from.on("close", () => isForwarding() && to.destroySoon());
  }

  #passRequest(chunk: Buffer): Buffer {
    if (this.#point?.moment === "before" && this.#point.response === this.responses + 1) this.#outage = this.#reset();
    return chunk;
  }

  #passResponse(chunk: Buffer): Buffer {
    this.responses += 1;
    if (this.#point?.response !== this.responses) return chunk;
    const length = { before: 0, during: Math.floor(chunk.length / 2), after: chunk.length }[this.#point.moment];
    this.#outage = this.#reset();
    return chunk.subarray(0, length);
  }

  async #reset(): Promise<void> {
    this.#point = undefined;
    this.#state = "resetting";
    this.hasReset = true;
    await sleep(readDelayMs);
    for (const listener of this.#listeners.values()) listener.close();
    for (const socket of this.#sockets) {
      // A socket that is sending its FIN cannot be reset.
      if (socket.writableEnded) socket.destroy();
      else socket.resetAndDestroy();
    }
    await sleep(outageMs);
    this.#state = "refusing";
    const listening = Array.from(this.#listeners, ([port, one]) => once(one.listen(port, "127.0.0.1"), "listening"));
    await Promise.all(listening);
  }
}
