import type {
  ByteConnectOptions,
  ByteListener,
  ByteStream,
  ByteTransport,
  Clock,
  ListenAddress,
  TimerOptions,
} from "@pipit/core";
import type { SimulatedHost } from "@pipit/simulation";
import { type Environment, ignore } from "./environment.ts";

/** Ends a run that spins, perhaps without the time advancing. */
const maxTimers = 100_000;
/** How long a connection may outlast its owner's `close`. */
const lingerMs = 3000;

/** The clock and the sockets of one client, server or registry. It checks that closing their owner leaves nothing. */
export class Resources implements ByteTransport {
  readonly name: string = "simulation";
  readonly clock: Clock;
  readonly host: SimulatedHost;
  closedAtMs: number | undefined;
  readonly #environment: Environment;
  readonly #owner: string;
  readonly #streams: (ByteStream & { readonly isClosed?: boolean })[] = [];
  #timerCount = 0;

  constructor(environment: Environment, host: SimulatedHost, owner: "client" | "server" | "gateway" | "registry") {
    this.#environment = environment;
    this.#owner = owner;
    this.host = host;
    this.clock = {
      ...host.clock,
      after: (delayMs, fn, options) => this.#setTimer(delayMs, fn, options),
    };
    environment.finalChecks.push(() => this.#checkEnd());
  }

  get connectionCount(): number {
    return this.#streams.filter(({ isClosed }) => !isClosed).length;
  }

  async connect(address: string, options: ByteConnectOptions): Promise<ByteStream> {
    const { faults } = this.#environment;
    this.#environment.reach("connect", `${this.host.hostName} to ${address}`);
    await faults.delay("slowConnect", address, this.host, options.signal);
    const stream = await this.host.connect(address, options);
    this.#streams.push(stream);
    try {
      await faults.delay("slowHandshake", address, this.host, options.signal);
    } catch (error) {
      stream.destroy();
      throw error;
    }
    return stream;
  }

  listen(where: ListenAddress, accept: (stream: ByteStream) => void): Promise<ByteListener> {
    return this.host.listen(where, (stream) => {
      this.#environment.reach("accept", `${stream.peer.address} at ${this.host.hostName}`);
      this.#environment.accepted.set(stream.peer.address, stream);
      this.#streams.push(stream);
      accept(stream);
    });
  }

  /** Awaits the owner's `close`. A little later, it checks that no connection is left, and calls `check`. */
  async awaitClose(closing: Promise<unknown>, check: () => void = ignore): Promise<void> {
    const { history } = this.#environment;
    const { clock, hostName } = this.host;
    await closing;
    this.closedAtMs = clock.now();
    history.log(`${this.#owner} on ${hostName} has closed`);
    const inspect = (): void => {
      if (this.connectionCount > 0)
        history.fail({ rule: `a closed ${this.#owner} keeps a connection`, detail: hostName });
      check();
    };
    // The second timer lets a process that was frozen catch up.
    clock.after(lingerMs, () => clock.after(100, inspect));
  }

  #setTimer(delayMs: number, fn: () => void, options: TimerOptions | undefined): () => void {
    const { clock, history, timers } = this.#environment;
    this.#timerCount++;
    if (this.#timerCount === maxTimers)
      history.fail({ rule: `a ${this.#owner}'s timer spins`, detail: `${delayMs} ms` });
    if (delayMs === Number.POSITIVE_INFINITY || this.#timerCount >= maxTimers) return ignore;
    const timer = { owner: this, atMs: clock.now() + delayMs, delayMs };
    timers.add(timer);
    const fire = (): void => {
      timers.delete(timer);
      fn();
    };
    // A dead process must still close, or each seed would leak it.
    const cancel = (this.host.isGone ? clock : this.host.clock).after(delayMs, fire, options);
    return () => {
      timers.delete(timer);
      cancel();
    };
  }

  #checkEnd(): void {
    const { history, timers } = this.#environment;
    if (this.host.isGone) return;
    if (this.closedAtMs === undefined) return history.fail({ rule: `a ${this.#owner}'s close() never resolves` });
    for (const { owner, delayMs } of timers) {
      if (owner === this) history.fail({ rule: `a closed ${this.#owner} keeps a timer`, detail: `${delayMs} ms` });
    }
  }
}
