import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { join } from "node:path";

/** PostgreSQL's message ReadyForQuery with the status "I", which ends its handshake. */
const readyForQuery = Buffer.from("Z\0\0\0\x05I");
const shutdownFields = "SFATAL\0C57P01\0Mterminating connection due to administrator command\0\0";
/** The ErrorResponse with which PostgreSQL closes a connection when it shuts down. The length includes its own four bytes. */
const shutdown = Buffer.concat([Buffer.of(0x45, 0, 0, 0, 4 + shutdownFields.length), Buffer.from(shutdownFields)]);

/** The network between one shop and the test's PostgreSQL, on loopback. It fails as the test tells it. */
export class Relay {
  /** The number of connections that were opened so far. */
  opened = 0;
  readonly #database: URL;
  readonly #server: Server = createServer({ noDelay: true }, (shop) => this.#accept(shop));
  readonly #shopSockets = new Set<Socket>();
  readonly #forgotten = new Set<Socket>();
  readonly #stalled: Socket[] = [];
  #stallAt: RegExp | undefined;
  #shutsDownNext = false;

  private constructor(databaseUrl: string) {
    this.#database = new URL(databaseUrl);
  }

  static async start(databaseUrl: string): Promise<Relay> {
    const relay = new Relay(databaseUrl);
    await once(relay.#server.listen(0, "127.0.0.1"), "listening");
    return relay;
  }

  /** The database's URL through this relay. */
  get url(): string {
    const { port } = this.#server.address() as AddressInfo;
    return `postgresql://${this.#database.username}@127.0.0.1:${port}${this.#database.pathname}`;
  }

  get hasStalled(): boolean {
    return this.#stalled.length > 0;
  }

  /** Delays all answers on the next connection that sends a matching query, until {@link resume}. */
  stallAt(query: RegExp): void {
    this.#stallAt = query;
  }

  resume(): void {
    for (const database of this.#stalled.splice(0)) database.resume();
  }

  /** As a NAT gateway does with idle connections: they look open, and are reset when the shop next uses them. */
  forgetConnections(): void {
    for (const shop of this.#shopSockets) this.#forgotten.add(shop);
  }

  /** Closes the next new connection with an error that arrives in the same packet as the end of its handshake. */
  shutDownNextConnection(): void {
    this.#shutsDownNext = true;
  }

  get hasShutDownConnection(): boolean {
    return !this.#shutsDownNext;
  }

  async stop(): Promise<void> {
    for (const shop of this.#shopSockets) shop.destroy();
    await once(this.#server.close(), "close");
  }

  #accept(shop: Socket): void {
    this.opened++;
    this.#shopSockets.add(shop);
    const database = connect(join(this.#database.searchParams.get("host") as string, ".s.PGSQL.5432"));
    let isOpening = true;
    shop.on("data", (bytes: Buffer) => {
      if (this.#forgotten.delete(shop)) {
        shop.resetAndDestroy();
        return;
      }
      if (this.#stallAt?.test(bytes.toString("latin1"))) {
        this.#stallAt = undefined;
        this.#stalled.push(database.pause());
      }
      database.write(bytes);
    });
    database.on("data", (bytes: Buffer) => {
      const endsHandshake = isOpening && bytes.includes(readyForQuery);
      if (endsHandshake) isOpening = false;
      if (endsHandshake && this.#shutsDownNext) {
        this.#shutsDownNext = false;
        shop.end(Buffer.concat([bytes, shutdown]));
      } else shop.write(bytes);
    });
    // Each error is followed by `close`.
    for (const socket of [shop, database]) socket.on("error", () => {});
    database.on("close", () => shop.end());
    shop.on("close", () => {
      this.#shopSockets.delete(shop);
      database.destroy();
    });
  }
}
