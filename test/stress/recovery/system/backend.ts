import type { SimulatedHost } from "@pipit/simulation";
import { createServer, type PipitServer, type Registry, RpcError } from "pipit";
import { memoryReplyStore } from "pipit/server";
import { expectZero, type Failure } from "../history.ts";
import { type Environment, port } from "./environment.ts";
import { Handlers, knownCaller } from "./handlers.ts";
import { contractOf, Side, transportOf } from "./protocols.ts";
import { Resources } from "./resources.ts";

/** The longest `retryAfterMs` with which a server rejects calls. The error's message names it. */
export const longPushbackMs = 5000;
const lateServiceMs = 3000;

interface BackendOptions {
  readonly host: SimulatedHost;
  readonly advertise: string;
  readonly registry: Registry | undefined;
  /** The number of earlier servers at this address. */
  readonly generation: number;
}

/** One server, from `createServer` to `close`. */
export class Backend {
  readonly id: string;
  readonly host: SimulatedHost;
  isServing = true;
  readonly #environment: Environment;
  readonly #resources: Resources;
  readonly #handlers: Handlers;
  readonly #server: PipitServer;
  #state: "starting" | "listening" | "leaving" = "starting";
  #closing: Promise<void> | undefined;
  #observedCalls = 0;

  constructor(environment: Environment, { host, advertise, registry, generation }: BackendOptions) {
    const { options, protocol } = environment;
    this.id = options.fixedIds ? host.hostName : `${host.hostName}.${generation}`;
    this.host = host;
    this.#environment = environment;
    this.#resources = new Resources(environment, host, "server");
    this.#handlers = new Handlers(environment, this.#resources, this.id);
    this.#server = this.#createServer(registry);
    if (environment.has("pushback")) {
      this.#server.use((request, next) => {
        this.#pushBack();
        return next(request);
      });
    }
    if (options.twoServices) this.#server.handle(Side, this.#handlers);
    const addService = (): void => void this.#server.handle(contractOf(protocol), this.#handlers);
    if (options.lateService && registry === undefined && generation > 0) host.clock.after(lateServiceMs, addService);
    else addService();
    void this.#listen(advertise);
  }

  get isLive(): boolean {
    return this.#state === "listening";
  }

  /** Only a registry tells clients that a server is not serving. */
  get isInRotation(): boolean {
    return this.isLive && (this.isServing || this.#environment.options.registry === undefined);
  }

  get isClosed(): boolean {
    return this.#resources.closedAtMs !== undefined;
  }

  setServing(isServing: boolean): void {
    this.isServing = isServing;
    void this.#server.setServing(isServing);
  }

  drain(): void {
    this.#state = "leaving";
    void this.#server.drain();
  }

  close(graceMs?: number): Promise<void> {
    this.#state = "leaving";
    this.#closing ??= this.#resources.awaitClose(this.#server.close({ graceMs }));
    return this.#closing;
  }

  checkIdle(): Failure[] {
    if (this.host.isGone) return [];
    const { inFlight, queued, connections } = this.#server.stats();
    return expectZero("server", {
      inFlight,
      queued,
      openStreams: this.#handlers.openStreams,
      observedCalls: this.#observedCalls,
      connections: this.isClosed ? connections : 0,
    });
  }

  #createServer(registry: Registry | undefined): PipitServer {
    const { options, faults, history, database } = this.#environment;
    const { host } = this;
    const hook = (kind: "slowAuthenticate" | "slowIdentify") => (): string | Promise<string> =>
      faults.delay(kind, host.hostName, host)?.then(() => knownCaller) ?? knownCaller;
    return createServer({
      id: this.id,
      clock: this.#resources.clock,
      random: this.#environment.newRandom(),
      registry,
      replyStore: database?.createStore(host) ?? memoryReplyStore({ clock: this.#resources.clock }),
      maxConcurrentCalls: options.maxConcurrentCalls,
      maxQueuedCalls: options.maxQueuedCalls,
      maxConnections: options.maxConnections,
      limits: options.serverStreams === undefined ? undefined : { maxStreams: options.serverStreams },
      authenticate: options.authenticate ? hook("slowAuthenticate") : undefined,
      identify: options.identify ? hook("slowIdentify") : undefined,
      observer: {
        serverCall: () => {
          this.#observedCalls++;
          return { onEnd: () => void this.#observedCalls-- };
        },
      },
      onError(error) {
        const isInjected = error instanceof RpcError || String(error).includes("connection to the database is lost");
        if (!host.isGone && !isInjected)
          history.fail({ rule: "onError gets an unexpected error", detail: String(error) });
      },
    });
  }

  async #listen(advertise: string): Promise<void> {
    const { options, protocol, history } = this.#environment;
    const transport = [transportOf(protocol)(this.#resources)];
    // The tests' WebSocket transport cannot share a port.
    if (options.sharedPort && protocol !== "websocket")
      transport.push(transportOf(protocol === "native" ? "http1" : "native")(this.#resources));
    try {
      await this.#server.listen({ port, transport, advertise: { host: advertise } });
      if (this.#state === "starting") this.#state = "listening";
      history.log(`${this.id} listens`);
    } catch (error) {
      history.log(`${this.id} cannot listen: ${String(error)}`);
      await this.close(0);
    }
  }

  #pushBack(): void {
    const fault = this.#environment.faults.find("pushback", this.host.hostName);
    if (fault === undefined) return;
    const code = fault.variant < 3 ? "unavailable" : "resource_exhausted";
    const retryAfterMs = [undefined, 50, longPushbackMs][fault.variant % 3];
    throw new RpcError(code, `Retry after ${retryAfterMs} ms`, { handled: "no", retryAfterMs });
  }
}
