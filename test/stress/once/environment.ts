import {
  seededRandom,
  type SimulatedHost,
  type SimulatedNetwork,
  simulatedNetwork,
  type VirtualClock,
  virtualClock,
} from "@pipit/simulation";
import type { Observer, PipitClient, Random } from "pipit";
import { History } from "./history.ts";
import * as today from "./library.ts";
import type { Moment, Scenario, Tier, Version } from "./scenario.ts";

/** One release of Pipit. */
export type Library = typeof today;

/** The port of every server and gateway. */
export const port = 50_051;

/** What all parts of one simulation share. */
export class Environment {
  readonly scenario: Scenario;
  readonly libraries: Readonly<Record<Version, Library>>;
  readonly clock: VirtualClock = virtualClock();
  readonly history: History = new History(this.clock);
  readonly random: Random;
  readonly network: SimulatedNetwork;
  /** Called at each step of a call, with the server that has reached it. */
  onMoment: (moment: Moment, server?: string) => void = () => undefined;

  constructor(scenario: Scenario, earlier: Library = today) {
    this.scenario = scenario;
    this.libraries = { earlier, today };
    // Another sequence than the one that drew the scenario.
    this.random = seededRandom(-scenario.seed);
    this.network = simulatedNetwork({ clock: this.clock, random: this.random, latencyMs: scenario.system.latencyMs });
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.clock.after(ms, resolve));
  }

  connect(
    version: Version,
    from: SimulatedHost,
    to: Tier,
    sharedReplyStore: boolean,
    observer?: Observer,
  ): PipitClient {
    const { createClient, transports } = this.libraries[version];
    return createClient({
      target: to.hosts.map((host) => `${host}:${port}`),
      transport: transports[to.protocol](from),
      clock: this.clock,
      random: this.random,
      observer,
      retry: { sharedReplyStore },
      hedge: this.scenario.system.hedges && { initialDelayMs: 5 },
    });
  }
}
