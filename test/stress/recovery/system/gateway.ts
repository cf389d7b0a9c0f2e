import { createServer, forward, type Server } from "pipit";
import { expectZero, type Failure } from "../history.ts";
import type { Caller } from "./caller.ts";
import { type Environment, port } from "./environment.ts";
import { contractOf, type Protocol, Side, transportOf } from "./protocols.ts";
import { Resources } from "./resources.ts";

/** A server that forwards every call through a client in its own process. */
export class Gateway {
  readonly #resources: Resources;
  readonly #server: Server;
  #closing: Promise<void> | undefined;

  constructor(environment: Environment, protocol: Protocol, { client, resources: { host } }: Caller) {
    const contract = contractOf(environment.protocol);
    this.#resources = new Resources(environment, host, "gateway");
    this.#server = createServer({
      clock: this.#resources.clock,
      random: environment.newRandom(),
      onError: (error) => environment.history.log(`gateway reports ${String(error)}`),
    });
    this.#server.handle(contract, forward(client, contract));
    if (environment.options.twoServices) this.#server.handle(Side, forward(client, Side));
    void this.#server.listen({ port, transport: transportOf(protocol)(this.#resources) });
  }

  close(graceMs?: number): Promise<void> {
    this.#closing ??= this.#resources.awaitClose(this.#server.close({ graceMs }));
    return this.#closing;
  }

  checkIdle(): Failure[] {
    const { inFlight, queued } = this.#server.stats();
    return expectZero("gateway", { inFlight, queued });
  }
}
