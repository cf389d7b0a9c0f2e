import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import type { InstanceView, Lease, Registration, Registry } from "@pipit/core";
import type { Clock } from "../src/system/clock.ts";
import { systemClock } from "../src/system/system-clock.ts";
import { registration, suiteService } from "./registry-suite.ts";

/** A clock for readers. Its time stands still, so an instance that a safeguard keeps is never dropped later. */
export const stoppedClock: Clock = { ...systemClock, now: () => 0 };

/** A registry with instances, which are known by their ports, and one way to take them out of rotation. */
export interface RemovalScene {
  /** The registry of a client in another process. */
  readonly reader: Registry;
  /** Starts a process with an instance on this port, in place of any earlier one. */
  start(port: number): Promise<void>;
  /** Takes an instance out of rotation, or puts it back. */
  setOut(port: number, isOut: boolean): unknown;
}

/** Options of {@link removalSuite}. */
export interface RemovalSuiteOptions {
  /** Whether the removal of the last instance looks like an outage, so that it is left out. */
  readonly keepsLast?: boolean;
  /** The port that the suite knows an instance by. Default: its port. */
  readonly portOf?: (instance: InstanceView) => number;
}

/** Tests that a deliberate removal outranks every safeguard against outages, and that it can be undone. */
export function removalSuite(
  name: string,
  open: (t: TestContext) => RemovalScene | Promise<RemovalScene>,
  { keepsLast = false, portOf }: RemovalSuiteOptions = {},
): void {
  const sizes = [
    [1, 1],
    [1, 2],
    [2, 2],
    [4, 5],
  ] as const;
  describe(`${name} stops calls at once, and is undone with or without a restart, for`, () => {
    for (const [removed, count] of sizes) {
      if (keepsLast && removed === count) continue;
      test(`${removed} of ${count} instances`, { timeout: 120_000 }, async (t) => {
        const scene = await open(t);
        const ports = Array.from({ length: count }, (_, index) => index + 1);
        const [out, rest] = [ports.slice(0, removed), ports.slice(removed)];
        for (const port of ports) await scene.start(port);
        // A client watches without a pause, and so remembers the instances that it has seen.
        await scene.reader.watch(suiteService)[Symbol.asyncIterator]().next();
        await untilCalled(scene.reader, ports, portOf);
        for (const restarts of [false, true, false]) {
          await Promise.all(out.map((port) => scene.setOut(port, true)));
          await untilCalled(scene.reader, rest, portOf);
          if (restarts) await Promise.all(out.map((port) => scene.start(port)));
          await Promise.all(out.map((port) => scene.setOut(port, false)));
          await untilCalled(scene.reader, ports, portOf);
        }
      });
    }
  });
}

/** A {@link RemovalScene} whose instances register themselves, and leave by `setServing`, as with `pipit offline`. */
export function leaseScene(
  t: TestContext,
  connect: (options: { readonly clock?: Clock }) => Registry,
  fields: Partial<Registration> = {},
): RemovalScene {
  const reader = connect({ clock: stoppedClock });
  const processes = new Map<number, { readonly registry: Registry; readonly lease: Lease }>();
  let starts = 0;
  t.after(() => Promise.all([reader.close(), ...Array.from(processes.values(), ({ registry }) => registry.close())]));
  return {
    reader,
    async start(port) {
      const earlier = processes.get(port);
      await earlier?.lease.release();
      // A registry in memory is shared.
      if (earlier?.registry !== reader) await earlier?.registry.close();
      const registry = connect({});
      const lease = await registry.register({ ...registration(`process-${++starts}`), ...fields, port });
      processes.set(port, { registry, lease });
    },
    setOut: (port, isOut) => processes.get(port)?.lease.setServing(!isOut),
  };
}

/** Waits until a client would call exactly these ports. It calls `stale` instances too. */
export async function untilCalled(
  reader: Registry,
  ports: readonly number[],
  portOf: (instance: InstanceView) => number = ({ port }) => port,
): Promise<void> {
  let seen: number[] | undefined;
  for await (const { instances } of reader.watch(suiteService, { signal: AbortSignal.timeout(45_000) })) {
    const called = instances.filter(({ state, weight }) => state !== "draining" && weight > 0);
    seen = [...new Set(called.map(portOf))].sort((a, b) => a - b);
    if (seen.join() === ports.join()) return;
  }
  assert.deepEqual(seen, ports);
}
