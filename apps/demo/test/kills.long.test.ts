import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { service, struct, unary } from "pipit";
import { seededRandom } from "pipit/testing";
import { until } from "../../../tooling/until.ts";
import { Alarm, NonConformance, Process, Stations, Ticket } from "../src/contracts/index.ts";
import { audit } from "../src/headless/audit.ts";
import { chartsOf } from "../src/processes/connect.ts";
import { startSystem, type System } from "../src/supervisor/start-system.ts";

/* Real processes, killed at moments that nobody chose. What is counted at the end is what the databases hold. */

const polling = { timeoutMs: 60_000, intervalMs: 50 };

const planPath = fileURLToPath(new URL("../data/line.json", import.meta.url));
const none = { stations: 0, inspection: 0, charts: 0, "non-conformance": 0, operators: 0 };
const patient = { waitForReady: true, timeoutMs: 60_000 };

/** Waits until gossip tells this process of a generation of `id` later than `previous`, and returns it. */
async function untilSeen({ registry }: System, id: string, previous = -1): Promise<number> {
  for await (const { instances } of registry.watch(Process.name, { signal: AbortSignal.timeout(patient.timeoutMs) })) {
    const found = instances.find((each) => each.id === id && each.state === "up" && each.generation > previous);
    if (found !== undefined) return found.generation;
  }
  throw new Error(`Gossip announced no new process of ${id}`);
}

/** Kills the instances together, and waits until this process sees their successors. */
async function killAndRevive(system: System, ...ids: readonly string[]): Promise<void> {
  const generations = await Promise.all(ids.map((id) => untilSeen(system, id)));
  for (const id of ids) system.supervisor.kill(id);
  await Promise.all(ids.map((id) => system.supervisor.revive(id)));
  await Promise.all(ids.map((id, i) => untilSeen(system, id, generations[i])));
}

function alarm(number: number): Alarm {
  return {
    id: `width/location/rule-1/point-${number}`,
    characteristic: "width",
    chart: "location",
    rule: 1,
    point: number,
    value: number,
    station: "a",
    sequence: number,
    time: new Date(number),
    description: "one point beyond three sigma",
  };
}

test("while instances are killed, each alarm gets one ticket and no call fails; when all were killed, all tickets are there", async () => {
  const system = await startSystem({ planPath, counts: { ...none, "non-conformance": 2 } });
  try {
    const ids = ["non-conformance-1", "non-conformance-2"];
    for (const id of ids) await untilSeen(system, id);
    const tickets = system.client.service(NonConformance, patient);
    // A script's own contract may lack `once`, and then sends no key.
    const Keyless = service(NonConformance.name, { open: unary(struct({ alarm: Alarm }), Ticket) });
    assert.equal((await system.client.service(Keyless, patient).open({ alarm: alarm(1) })).number, 1);
    const numbers = new Map<string, number>();
    const enough = new AbortController();
    const opening = (async () => {
      for (let i = 1; !enough.signal.aborted; i += 4) {
        const batch = [i, i + 1, i + 2, i + 3].map(alarm);
        const opened = await Promise.all(batch.map((each) => tickets.open({ alarm: each })));
        for (const { alarmId, number } of opened) numbers.set(alarmId, number);
        await sleep(2);
      }
    })();
    // A failure is looked at between the kills, and is no unhandled one until then.
    opening.catch(() => {});
    const random = seededRandom(1);
    for (const id of [...ids, ...ids]) {
      const goal = numbers.size + 30 + (random.u32() % 100);
      await Promise.race([opening, until(() => numbers.size >= goal, { ...polling, what: "more tickets are open" })]);
      await killAndRevive(system, id);
    }
    enough.abort();
    await opening;
    assert.equal(new Set(numbers.values()).size, numbers.size);

    await killAndRevive(system, ...ids);
    const { counts } = await tickets.list({});
    assert.equal(counts.open, numbers.size);
  } finally {
    await system.close();
  }
});

test("while stations, inspections and charts are killed, every measurement is recorded once, and each alarm has one ticket", async () => {
  const counts = { stations: 1, inspection: 2, charts: 2, "non-conformance": 1, operators: 0 };
  const system = await startSystem({ planPath, counts, measurementsPerSecond: 60 });
  try {
    const { supervisor, client } = system;
    const charts = chartsOf(client);
    const recorded = async (): Promise<number> => audit((await charts.sources({}, patient)).sources).recorded;
    for (const id of ["charts-1", "inspection-1", "stations-1", "charts-2", "inspection-2"]) {
      const before = await recorded();
      await killAndRevive(system, id);
      // It goes on before the next is killed.
      await until(async () => (await recorded()) > before + 20, { ...polling, what: "more measurements are recorded" });
    }
    const stations = (await client.service(Stations).progress({}, patient)).stations;
    supervisor.drain("stations-1");
    await until(() => supervisor.get("stations-1")?.state === "stopped", {
      ...polling,
      what: "the station has stopped",
    });
    await until(
      async () => {
        const alarms = (await charts.list({}, patient)).charts.reduce((sum, { alarmCount }) => sum + alarmCount, 0);
        return (await client.service(NonConformance).list({}, patient)).counts.open === alarms;
      },
      { ...polling, what: "there are as many tickets as alarms" },
    );
    const { sources } = await charts.sources({}, patient);
    const result = audit(sources);
    assert.deepEqual([result.lost, result.doubled], [0, 0]);
    // What a station was told is recorded, is recorded.
    for (const { station, acknowledged } of stations) {
      for (const { lastSequence } of sources.filter((source) => source.station === station)) {
        assert.ok(lastSequence > acknowledged - 2, `${station}: ${lastSequence} of ${acknowledged}`);
      }
    }
  } finally {
    await system.close();
  }
});
