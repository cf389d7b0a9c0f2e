// The call guarantees behind Envoy, as docs/envoy.md states them.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { resumeStream } from "pipit";
import { until } from "../../../../../tooling/until.ts";
import { polling } from "../../../../../packages/grpc/peers/proxies/load.ts";
import { istioPolicies } from "./configurations.ts";
import { type Call, deploy, type Deployment, protocols } from "./deployment.ts";
import type { Action } from "./shop.ts";

/** Starts a `once` and a `none` call over each protocol. */
function callAll({ call }: Deployment, action: Action, signal?: AbortSignal): Call[] {
  return protocols.flatMap((protocol) => [
    call(protocol, "once", action, signal),
    call(protocol, "none", action, signal),
  ]);
}

/** Returns what went wrong in these calls, each kind once. */
async function violations(t: TestContext, deployment: Deployment, calls: readonly Call[]): Promise<string[]> {
  const ended = await Promise.all(calls.map(async (call) => ({ ...call, ...(await call.result) })));
  const runs = deployment.runs();
  const found = new Set<string>();
  const outcomes: Record<string, number> = {};
  for (const { id, protocol, method, error } of ended) {
    const count = runs.get(id)?.length ?? 0;
    if (count > 1) found.add(`${protocol}: ${method} ran again`);
    if (count > 0 && error?.handled === "no") found.add(`${protocol}: ${method} ran, but reports that it did not`);
    if (count === 0 && error === undefined) found.add(`${protocol}: ${method} succeeded without a run`);
    const outcome = error?.handled ?? "ok";
    outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
  }
  t.diagnostic(`${calls.length} calls: ${JSON.stringify(outcomes)}`);
  return [...found].sort();
}

/** Restarts each server under load, with a call of every kind running until its server ends. Returns all calls. */
async function restartAll(deployment: Deployment, signal: "SIGTERM" | "SIGKILL"): Promise<Call[]> {
  const controller = new AbortController();
  const calls = callAll(deployment, "hang", controller.signal);
  await until(() => calls.every(({ id }) => deployment.runs().has(id)), polling);
  const load = calls.map(async ({ protocol, method }) => {
    for (let i = 1; !controller.signal.aborted; i++) {
      const call = deployment.call(protocol, method, i % 5 === 0 ? "fail" : "reply");
      calls.push(call);
      await Promise.all([call.result, sleep(100)]);
    }
  });
  try {
    for (const pid of deployment.pids()) await deployment.restart(pid, signal);
  } finally {
    controller.abort();
    await Promise.all(load);
  }
  await assertRecovered(deployment);
  return calls;
}

async function assertRecovered({ call }: Deployment): Promise<void> {
  for (const protocol of protocols) {
    await until(async () => (await call(protocol, "once", "reply").result).error === undefined, polling);
  }
}

/** Makes enough calls of every kind to reach each server. */
async function callRepeatedly(deployment: Deployment, action: Action): Promise<Call[]> {
  const calls: Call[] = [];
  for (let i = 0; i < 6; i++) {
    calls.push(...callAll(deployment, action));
    await Promise.all(calls.map(({ result }) => result));
  }
  return calls;
}

interface Setup {
  readonly name: string;
  readonly policy: string | undefined;
  /** The violations that the manual warns of. */
  readonly repeats: readonly string[];
  readonly repeatsAfterKill: readonly string[];
}

const setups: readonly Setup[] = [
  { name: "the manual's configuration", policy: undefined, repeats: [], repeatsAfterKill: [] },
  {
    name: "Istio's policy, narrowed as in the manual",
    policy: istioPolicies.narrow,
    repeats: [],
    repeatsAfterKill: [],
  },
  {
    name: "Istio's default policy",
    policy: istioPolicies.default,
    repeats: ["gRPC: none ran again"],
    repeatsAfterKill: ["gRPC: none ran again", "gRPC: once ran again"],
  },
];

for (const { name, policy, repeats, repeatsAfterKill } of setups) {
  test(`behind Envoy with ${name}`, async (setup) => {
    const deployment = await deploy(setup, policy);

    await setup.test("the client's retries multiply only if Envoy retries unavailable", async () => {
      const { id, result } = deployment.call("gRPC", "safe", "fail");
      await result;
      assert.equal(deployment.runs().get(id)?.length, policy === istioPolicies.default ? 12 : 4);
    });

    await setup.test("the guarantees hold when handlers fail after their work", async (t) => {
      const calls = await callRepeatedly(deployment, "fail");
      assert.deepEqual(await violations(t, deployment, calls), repeats);
      for (const { result } of calls) assert.equal((await result).error?.serverMessage, "The receipt service is down");
    });

    await setup.test("the guarantees hold when two servers are full, and the third fails its calls", (t) =>
      deployment.whileFull(2, async () => {
        const found = await violations(t, deployment, await callRepeatedly(deployment, "fail"));
        assert.deepEqual(
          found.filter((one) => !repeats.includes(one)),
          [],
        );
      }),
    );

    await setup.test("when all servers are full, callers learn that nothing ran", (t) =>
      deployment.whileFull(3, async () => {
        const calls = callAll(deployment, "reply");
        assert.deepEqual(await violations(t, deployment, calls), []);
        for (const { result } of calls) assert.equal((await result).error?.handled, "no");
      }),
    );

    if (policy === undefined) {
      await setup.test("Envoy sends the calls that a full server refuses to another", () =>
        deployment.whileFull(1, async () => {
          for (const { protocol, result } of await callRepeatedly(deployment, "reply")) {
            if (protocol !== "native") assert.ifError((await result).error);
          }
        }),
      );
    }

    await setup.test("the guarantees hold in restarts, also for calls that outlast the grace period", async (t) => {
      assert.deepEqual(await violations(t, deployment, await restartAll(deployment, "SIGTERM")), repeats);
    });

    await setup.test("kills repeat calls only where the manual says so, and streams resume", async (t) => {
      const controller = new AbortController();
      t.after(() => controller.abort());
      const options = { signal: controller.signal, backoff: { maxMs: 500 } };
      const streams = protocols.map((protocol) =>
        resumeStream(deployment.shops[protocol].watch, () => ({ id: "", action: "" }), options),
      );
      for (const stream of streams) await stream.next();
      assert.deepEqual(await violations(t, deployment, await restartAll(deployment, "SIGKILL")), repeatsAfterKill);
      for (const stream of streams) assert.ok(deployment.pids().includes((await stream.next()).value.server));
    });
  });
}

test("a policy that retries status 503 repeats once calls over Connect, as the manual warns", async (t) => {
  const deployment = await deploy(t, istioPolicies.before124);
  const calls = (await callRepeatedly(deployment, "fail")).filter(({ method }) => method === "once");
  const expected = ["Connect/h2", "Connect", "fetch"].map((protocol) => `${protocol}: once ran again`);
  assert.deepEqual(await violations(t, deployment, calls), expected);
});
