import type { SimulatedHost, SimulatedLink } from "@pipit/simulation";
import type { Event, EventKind } from "./scenario.ts";
import type { Caller } from "./system/caller.ts";
import { port } from "./system/environment.ts";
import type { Faults } from "./system/faults.ts";
import type { Machine } from "./system/machine.ts";
import { leaseChanges } from "./system/own-lease.ts";
import { gatewayAddress, type System } from "./system/system.ts";

/** An event, with what it strikes. */
interface Strike {
  readonly event: Event;
  readonly machine: Machine;
  readonly system: System;
  readonly faults: Faults;
}

/** What each event does. A fault ends by itself after `forMs`. */
export const actions: Readonly<Record<EventKind, (strike: Strike) => void>> = {
  freeze: (strike) => freeze(strike, strike.machine.host),
  freezeClient: (strike) => freeze(strike, strike.system.clientHost),
  stall(strike) {
    const end = variantOf(strike.event, ["client", "server"] as const);
    for (const link of linksOf(strike)) {
      link.stopReading(end);
      strike.faults.atEnd(strike.event, () => link.resumeReading(end));
    }
  },
  partition({ event, machine, system, faults }) {
    const { network } = system.environment;
    network.partition(["client"], [machine.front]);
    system.registries.gossip?.partition("client", [machine.name], event);
    faults.atEnd(event, () => network.heal());
  },
  reset(strike) {
    for (const link of linksOf(strike)) link.reset();
  },
  cleanClose(strike) {
    for (const { clientAddress } of linksOf(strike)) strike.system.environment.accepted.get(clientAddress)?.end();
  },
  refuse({ event, machine: { host }, faults }) {
    host.refuseConnections(true);
    faults.atEnd(event, () => host.refuseConnections(false));
  },
  slowConnect: ({ event, machine, faults }) => faults.raise(event, machine.address),
  slowHandshake: ({ event, machine, faults }) => faults.raise(event, machine.address),

  crowd(strike) {
    const { event, system } = strike;
    const caller = addOtherCaller(strike);
    const count = (system.environment.options.maxConcurrentCalls ?? 1) + variantOf(event, [0, 1, 2]);
    for (let index = 0; index < count; index++) void caller.call("plain", event.forMs, 60_000);
  },
  fillPort(strike) {
    const count = strike.system.environment.options.maxConnections ?? 1;
    for (let index = 0; index < count; index++) void addOtherCaller(strike).call("plain", 0);
  },
  pushback: raiseAtServer,
  slowAuthenticate: raiseAtServer,
  slowIdentify: raiseAtServer,
  slowCredentials: ({ event, faults }) => faults.raise(event, "client"),
  cancel({ event, system }) {
    const step = variantOf(event, [1, 2]);
    for (const caller of system.callers) caller.cancel(({ id }) => id % step === 0);
  },
  loseDatabase: ({ machine, system }) => system.environment.database?.disconnect(machine.host),

  drain({ event, machine, faults }) {
    machine.run((backend) => {
      backend.drain();
      faults.atEnd(event, () => machine.run(() => backend.close(0)));
    });
  },
  close: ({ event, machine }) => machine.run((backend) => backend.close(graceMsOf(event))),
  restart({ event, machine }) {
    machine.run(async (backend) => {
      await backend.close(graceMsOf(event));
      if (machine.backend !== backend || machine.host.isGone) return;
      const isNewProcess = event.variant >= 3;
      if (isNewProcess) machine.kill("crash");
      machine.start();
    });
  },
  crash({ event, machine, faults }) {
    machine.kill("crash");
    faults.atEnd(event, () => machine.start());
  },
  powerOff({ event, machine, system, faults }) {
    const links = system.environment.network.links.filter(({ clientAddress, serverAddress }) =>
      [clientAddress, serverAddress].some((address) => address.startsWith(`${machine.name}:`)),
    );
    machine.kill("vanish");
    faults.atEnd(event, () => {
      // A machine that is back answers the packets of its old connections with a reset.
      for (const link of links) link.reset();
      machine.start();
    });
  },
  notServing({ event, machine, faults }) {
    const resumes = variantOf(event, [true, false]);
    machine.run((backend) => {
      backend.setServing(false);
      if (resumes) faults.atEnd(event, () => machine.run(() => backend.setServing(true)));
    });
  },
  closeClient: ({ event, system }) =>
    system.clientHost.clock.after(0, () => void system.replaceClient(graceMsOf(event))),

  outage({ event, machine, system }) {
    const { server, gossip } = system.registries;
    const everyone = ["client", ...system.machines.map(({ name }) => name)];
    for (const name of variantOf(event, [[machine.name], ["client"], everyone]))
      (server ?? gossip)?.cutOff(name, event);
  },
  lostAnswers: raiseAtServer,
  slowRegistry: ({ event, machine, faults }) => faults.raise(event, event.variant === 5 ? "client" : machine.name),
  refusedWrites: raiseAtServer,
  expire: ({ event, machine, system }) => system.registries.server?.expire(machine.name, event.forMs),
  deregister: ({ machine, system }) => system.registries.server?.deregister(machine.name),
  breakWatch: ({ system }) => system.registries.server?.breakWatches("client"),
  lease({ event, machine, system }) {
    const log = (error: unknown): void => system.environment.history.log(String(error));
    machine.run(() => machine.ensureLease()?.change(variantOf(event, leaseChanges)).catch(log));
  },
};

function variantOf<T>({ variant }: Event, choices: readonly T[]): T {
  return choices[variant % choices.length] as T;
}

function graceMsOf(event: Event): number | undefined {
  return variantOf(event, [undefined, 0, 1000]);
}

function raiseAtServer({ event, machine, faults }: Strike): void {
  faults.raise(event, machine.name);
}

function freeze({ event, faults }: Strike, host: SimulatedHost): void {
  host.freeze();
  faults.atEnd(event, () => host.thaw());
}

/** All connections to the server or the gateway, or only the oldest or the newest. */
function linksOf({ event, machine, system }: Strike): SimulatedLink[] {
  const address = event.atGateway && system.gateways.length > 0 ? gatewayAddress : machine.address;
  const all = system.environment.network.links.filter(({ serverAddress }) => serverAddress === address);
  return variantOf(event, [all, all, all, all, all.slice(0, 1), all.slice(-1)]);
}

/** Adds a client that calls the server directly, until the event ends. */
function addOtherCaller({ event, machine, system, faults }: Strike): Caller {
  const caller = system.addCaller("crowd", system.environment.protocol, { target: `${machine.name}:${port}` });
  faults.atEnd(event, () => void caller.close(0));
  return caller;
}
