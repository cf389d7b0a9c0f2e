// Fills each place where calls wait, on each protocol, and ends all of its calls at once, in each way.
import assert from "node:assert/strict";
import { test } from "node:test";
import { type CallOptions, type ClientOptions, type Code, type PipitClient, RpcError, type Server } from "pipit";
import { sampleOf } from "../../../tooling/sample.ts";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { deferred } from "../../../packages/conformance/test/support/outcome.ts";
import { protocols } from "../../../packages/conformance/test/support/protocols.ts";
import { type Promised, runIn } from "../../../packages/conformance/test/support/suite.ts";
import { notInUdp, simulatedUdp } from "../../../packages/conformance/test/support/udp-worlds.ts";
import { type MakeWorld, type World, worldsOf } from "../../../packages/conformance/test/support/world.ts";
import { StackMonitor } from "./stack-monitor.ts";
import { type WaitingPlace, waitingPlaces } from "./waiting-places.ts";

const callCount = 60;
const timeoutMs = 800;
/** Less than one frame for each call, so that no recursion fits. */
const maxStackDepth = 59;

interface System {
  readonly world: World;
  readonly client: PipitClient;
  readonly server: Server;
  readonly controller: AbortController;
}

interface Ending {
  /** How the waiting calls may end. */
  readonly outcomes: readonly (Code | "ok")[];
  /** Ends the calls while they wait. Without it, they end when they are released. */
  readonly interrupt?: (system: System) => unknown;
  /** If set, the calls must not be sent. Those that wait in the server must not run if the protocol has this feature. */
  readonly stopsWith?: Promised;
  readonly needs?: Promised;
  readonly side?: WaitingPlace["side"];
  readonly request?: string;
  readonly options?: CallOptions;
}

const endings: Readonly<Record<string, Ending>> = {
  "succeed synchronously": { outcomes: ["ok"] },
  "are rejected synchronously": { outcomes: ["not_found"], request: "reject" },
  "cannot be sent": {
    outcomes: ["invalid_argument"],
    options: { metadata: { token: "x".repeat(33_000) } },
    side: "client",
    needs: "metadata",
  },
  "share an abort": {
    outcomes: ["cancelled"],
    interrupt: ({ controller }) => controller.abort(),
    stopsWith: "cancels",
  },
  "share a deadline": {
    outcomes: ["deadline_exceeded", "resource_exhausted", "unavailable"],
    interrupt: ({ world }) => world.pass(timeoutMs),
    stopsWith: "deadlines",
  },
  "lose their connection": {
    outcomes: ["ok", "unavailable"],
    interrupt: ({ world }) => world.faults.reset(),
    needs: "connections",
  },
  "are ended by client.close()": {
    outcomes: ["cancelled", "unavailable"],
    interrupt: ({ world, client }) => world.run(client.close({ graceMs: 0 })),
    stopsWith: "connections",
  },
  "are ended by server.close()": {
    outcomes: ["unavailable", "resource_exhausted", "deadline_exceeded"],
    interrupt: ({ world, server }) => world.run(server.close({ graceMs: 0 })),
    side: "server",
    stopsWith: "connections",
  },
};

const transports = [
  ...Object.entries(protocols).map(([name, { transport, cannot }]) => ({
    name,
    cannot,
    make: worldsOf(transport)["memory"] as MakeWorld,
  })),
  { name: "udp", cannot: notInUdp, make: () => simulatedUdp(undefined) },
];

let turn = 0;
for (const [placeName, place] of Object.entries(waitingPlaces)) {
  for (const [endingName, ending] of Object.entries(endings)) {
    if ((ending.side ?? place.side) !== place.side) continue;
    const able = transports.filter(({ cannot }) => !cannot.some((one) => one === place.needs || one === ending.needs));
    for (const { name, cannot, make } of sampleOf(able, turn++)) {
      test(`calls that wait for ${placeName} and ${endingName} all settle, without recursion [${name}]`, () =>
        runIn(make, (world) => fillAndEnd(world, place, ending, cannot)));
    }
  }
}

for (const { name, make } of sampleOf(transports)) {
  for (const cause of ["one signal", "derived signals", "their deadline"]) {
    test(`after waiting calls are ended by ${cause}, only the others run, in their order [${name}]`, () =>
      runIn(make, async (world) => {
        const released = deferred();
        const limits = { maxStreams: 1 };
        const ran: string[] = [];
        const plain = (request: { text: string }) => (ran.push(request.text), released.promise.then(() => request));
        const server = world.server().handle(Probe, { plain } as never);
        const probe = world.client(await world.listen(server), { limits }).service(Probe);
        const controller = new AbortController();
        const signalOf = () => (cause === "derived signals" ? AbortSignal.any([controller.signal]) : controller.signal);
        // The timer ends at most 128 calls in one turn.
        const length = cause === "their deadline" ? 140 : 3;
        const call = () => probe.plain({ text: "ended" }, { timeoutMs, signal: signalOf() });
        const ended = Promise.allSettled(Array.from({ length }, call));
        const waiting = probe.plain({ text: "waiting" });
        await world.pass(20);
        if (cause !== "their deadline") controller.abort();
        const later = probe.plain({ text: "later" });
        await world.run(ended);
        released.resolve();
        await world.run(Promise.all([waiting, later]));
        assert.deepEqual(ran, ["ended", "waiting", "later"]);
      }));
  }
}

async function fillAndEnd(world: World, place: WaitingPlace, ending: Ending, cannot: readonly Promised[]) {
  const released = deferred();
  const arranged = place.arrange(released.promise, world);
  const runningCount = place.awaits === "a running call" ? 1 : 0;
  using stack = new StackMonitor();

  let runs = 0;
  function answer(request: { text: string }) {
    stack.record();
    if (request.text === "reject") throw new RpcError("not_found", "Rejected");
    return request;
  }
  const handler = (request: { text: string }) =>
    ++runs > runningCount ? answer(request) : released.promise.then(() => answer(request));
  const server = world.server(arranged.server).handle(Probe, { plain: handler, once: handler } as never);
  const address = place.awaits === "the server" ? await unusedAddress(world) : await world.listen(server);
  const client = world.client(address, arranged.client);

  const controller = new AbortController();
  const method = arranged.call?.idempotencyKey === undefined ? Probe.methods.plain : Probe.methods.once;
  const common = { ...arranged.call, timeoutMs, signal: controller.signal, onEnd: () => stack.record() };
  const call = (options?: CallOptions) =>
    client.call(method, { text: ending.request ?? "echo" }, { ...common, ...options }).then(
      () => "ok" as const,
      (error: RpcError) => error.code,
    );
  const running = runningCount > 0 ? call() : undefined;
  const waiting = Array.from({ length: callCount }, () => call(ending.options));
  await world.pass(20);
  const received = place.side === "client" ? runningCount : runningCount + callCount;
  assert.deepEqual([runs, server.stats().calls.started], [runningCount, received], "the calls wait in their place");

  await ending.interrupt?.({ world, client, server, controller });
  await world.pass(20);
  released.resolve();
  if (place.awaits === "the server") await world.listen(server, Number(address.split(":").at(-1)));
  const outcomes = new Set(await world.run(Promise.all(waiting)));
  await world.run(Promise.resolve(running));
  await world.pass(20);

  stack.assertAtMost(maxStackDepth);
  for (const outcome of outcomes) assert.ok(ending.outcomes.includes(outcome), `a call ended with ${outcome}`);
  if (ending.stopsWith !== undefined) {
    assert.equal(server.stats().calls.started, received, "calls were sent after their end");
    if (!cannot.includes(ending.stopsWith)) assert.equal(runs, runningCount, "handlers started after their calls' end");
  }
  const [atClient, atServer] = [client.stats(), server.stats()];
  assert.deepEqual([atClient.inFlight, atClient.waiting, atServer.inFlight, atServer.queued], [0, 0, 0, 0]);
}

async function unusedAddress(world: World): Promise<string> {
  const earlier = world.server();
  const address = await world.listen(earlier);
  await world.run(earlier.close());
  return address;
}

for (const { name, make } of sampleOf(transports)) {
  for (const aborted of [["running"], ["waiting"], ["running", "waiting"]]) {
    test(`at maxWaitingCalls, each aborted call makes way for one in the same turn: ${aborted.join()} [${name}]`, () =>
      runIn(make, async (world) => {
        const released = deferred();
        const plain = (request: { text: string }) => released.promise.then(() => request);
        const address = await world.listen(world.server().handle(Probe, { plain } as never));
        const client = world.client(address, { limits: { maxStreams: 1 }, connection: { maxWaitingCalls: 2 } });
        const controller = new AbortController();
        const call = (text: string) =>
          client
            .service(Probe)
            .plain({ text }, aborted.includes(text) ? { signal: controller.signal } : {})
            .then(
              () => "ok",
              (error: RpcError) => error.code,
            );
        const earlier = [call("running")];
        await world.pass(20);
        earlier.push(call("waiting"), call("last"));
        await world.pass(20);
        controller.abort();
        const later = [...aborted.map(() => call("replacement")), call("surplus")];
        await world.pass(20);
        later.push(call("surplus in a later turn"));
        released.resolve();
        await world.run(Promise.all(earlier));
        const expected = [...aborted.map(() => "ok"), "resource_exhausted", "resource_exhausted"];
        assert.deepEqual(await world.run(Promise.all(later)), expected);
      }));
  }
}

for (const { name, make } of sampleOf(transports.filter(({ cannot }) => !cannot.includes("metadata")))) {
  /** Makes calls for one stream, and aborts the first. `onFetch` is awaited whenever a call then fetches credentials. */
  async function abortFirst(world: World, options: Partial<ClientOptions>, onFetch: () => unknown): Promise<string[]> {
    const released = deferred();
    const ran: string[] = [];
    const plain = (request: { text: string }) => (ran.push(request.text), released.promise.then(() => request));
    const address = await world.listen(world.server().handle(Probe, { plain } as never));
    const first = new AbortController();
    async function metadata() {
      if (first.signal.aborted) await onFetch();
      return { token: "secret" };
    }
    const credentials = { allowPlaintext: true, metadata };
    const probe = world.client(address, { limits: { maxStreams: 1 }, credentials, ...options }).service(Probe);
    const call = (at: number) => probe.plain({ text: `${at}` }, at === 0 ? { signal: first.signal } : {});
    const calls = Promise.allSettled([0, 1, 2, 3].map(call));
    await world.pass(20);
    first.abort();
    // A free stream waits up to 200 ms for a call that fetches its credentials, before the next call is resumed.
    await world.pass(220);
    const ranBeforeRelease = [...ran];
    released.resolve();
    await world.run(calls);
    return ranBeforeRelease;
  }

  test(`a call whose credentials hang does not keep an aborted call's stream from the next [${name}]`, () =>
    runIn(make, async (world) => {
      let fetchCount = 0;
      const ran = await abortFirst(world, {}, () => fetchCount++ === 0 && deferred().promise);
      assert.deepEqual(ran, ["0", "2"]);
    }));

  test(`behind a concurrency limit, each waiting call fetches its credentials once [${name}]`, () =>
    runIn(make, async (world) => {
      let fetchCount = 0;
      const ran = await abortFirst(
        world,
        { concurrency: { max: 1, maxQueued: 3, maxWaitMs: 5000 } },
        () => fetchCount++,
      );
      assert.deepEqual([ran, fetchCount], [["0", "1"], 3]);
    }));
}
