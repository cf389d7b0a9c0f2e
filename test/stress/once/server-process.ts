import type { SimulatedHost } from "@pipit/simulation";
import { type Context, type PipitClient, RpcError, type Server } from "pipit";
import type { Release } from "./contract.ts";
import type { Database } from "./database.ts";
import { type Environment, port } from "./environment.ts";
import { routeOf, shopHandlers } from "./handlers.ts";
import type { Run } from "./history.ts";
import type { Tier, Version } from "./scenario.ts";

interface ProcessOptions {
  readonly hostName: string;
  readonly pid: number;
  readonly version: Version;
  readonly release: Release;
  readonly database: Database;
}

/** A server or a gateway, from its start to its exit. */
export class ServerProcess {
  readonly host: SimulatedHost;
  readonly tier: Tier;
  readonly #name: string;
  readonly #version: Version;
  readonly #environment: Environment;
  readonly #database: Database;
  readonly #server: Server;
  /** A gateway's client. */
  readonly #backend: PipitClient | undefined;
  readonly #running = new Map<Run, AbortSignal>();

  constructor(environment: Environment, { hostName, pid, version, release, database }: ProcessOptions) {
    const { createServer, databaseReplyStore, forward, memoryReplyStore, releases, Shop } =
      environment.libraries[version];
    const { system } = environment.scenario;
    const level = system.tiers.findIndex(({ hosts }) => hosts.includes(hostName));
    const backends = system.tiers[level - 1];
    const host = environment.network.host(hostName);
    const store =
      system.store === "database" && backends === undefined
        ? database.createStore(host, version, databaseReplyStore)
        : undefined;
    this.host = host;
    this.tier = system.tiers[level] as Tier;
    this.#name = `${hostName} (pid ${pid}, ${version})`;
    this.#version = version;
    this.#environment = environment;
    this.#database = database;
    this.#backend = backends && environment.connect(version, host, backends, true);
    this.#server = createServer({
      id: system.hasFixedIds ? hostName : undefined,
      // The host's own clock stops in a crash. The server could then never close, and each seed would leak it.
      clock: environment.clock,
      random: environment.random,
      ...system.limits,
      replyStore: backends === undefined ? (store ?? memoryReplyStore({ clock: environment.clock })) : undefined,
      identify: ({ metadata }) => metadata.text("authorization"),
      onError: () => undefined,
    });
    if (this.#backend === undefined) {
      const handlers = shopHandlers(environment, { name: this.#name, version, host, store, running: this.#running });
      this.#server.handle(releases[release], handlers);
    } else
      this.#server.handle(
        Shop,
        forward(this.#backend, Shop, { metadata: (context) => metadataForBackend(context, version) }),
      );
  }

  async listen(): Promise<void> {
    const { transports } = this.#environment.libraries[this.#version];
    await this.#server.listen({ port, transport: transports[this.tier.protocol](this.host) });
  }

  /** Closes the server gracefully, and exits. */
  async shutDown(graceMs: number): Promise<void> {
    const { clock, history } = this.#environment;
    const graceEndMs = clock.now() + graceMs;
    await this.#server.close({ graceMs });
    if (this.host.isGone) return;
    history.log(`${this.#name} has closed`);
    if (clock.now() < graceEndMs) for (const [run, signal] of this.#running) run.isCutShort = !isGivenUp(signal);
    await this.kill("crash");
  }

  /** Cuts the process off from the network and the database at once, and then frees its memory. */
  async kill(cause: "crash" | "power failure"): Promise<void> {
    if (cause === "crash") this.host.crash();
    else this.host.vanish();
    this.#database.disconnect(this.host);
    await Promise.all([this.#backend?.close({ graceMs: 0 }), this.#server.close({ graceMs: 0 })]);
  }
}

/** A backend sees one caller for both users, so only `forward` keeps their equal keys apart. */
function metadataForBackend(context: Context, version: Version): Record<string, string | undefined> {
  return { authorization: "gateway", "x-send": context.metadata.text("x-send"), "x-route": routeOf(context, version) };
}

/** Whether a handler's call was cancelled by its caller or has timed out. A shutdown need not wait for it. */
function isGivenUp({ aborted, reason }: AbortSignal): boolean {
  return aborted && ["cancelled", "deadline_exceeded"].includes(RpcError.from(reason).code);
}
