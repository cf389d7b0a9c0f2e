import assert from "node:assert/strict";
import { RpcError } from "pipit";
import { Probe } from "../support/contracts.ts";
import { failure } from "../support/outcome.ts";
import type { Guarantee } from "../support/suite.ts";
import { replica } from "./4-retries.ts";

const request = { text: "" };
const retry = { baseMs: 1, maxMs: 1 };

function down(): never {
  throw new RpcError("unavailable", "down");
}

const waysToPassOn: Readonly<Record<string, (error: RpcError) => RpcError>> = {
  rethrow: (error) => error,
  forward: (error) => RpcError.forward(error),
  reword: (error) => new RpcError(error.code, "A backend is down"),
};

/** Calls inside handlers are retried, and their retries do not multiply along a chain of services. */
export const nestedRetryGuarantee: Guarantee = (it) => {
  for (const [way, passOn] of Object.entries(waysToPassOn)) {
    it(`the last of five services gets at most eight attempts if the others ${way} its error`, {
      needs: ["nested failures"],
    }, async (world) => {
      const ran: string[] = [];
      let address = await replica(world, "leaf", ran, down);
      for (let level = 0; level < 4; level++) {
        const { safe } = world.client(address, { retry }).service(Probe);
        address = await replica(world, "", [], () => safe(request).catch((error) => Promise.reject(passOn(error))));
      }
      const error = await world.run(failure(world.client(address, { retry }).service(Probe).safe(request)));
      assert.equal(error.code, "unavailable");
      assert.ok(ran.length >= 2 && ran.length <= 8, `${ran.length} attempts`);
    });

    it(`a safe call reaches the third instance if two others ${way} the error of their dependency`, async (world) => {
      const asked: string[] = [];
      const leaf = await replica(world, "leaf", [], down);
      const { safe } = world.client(leaf, { retry }).service(Probe);
      const answer = () =>
        asked.length === 3 ? request : safe(request).catch((error) => Promise.reject(passOn(error)));
      const instances: string[] = [];
      for (const name of ["a", "b", "c"]) instances.push(await replica(world, name, asked, answer));
      assert.deepEqual(await world.run(world.client(instances, { retry }).service(Probe).safe(request)), request);
      assert.equal(new Set(asked.map((attempt) => attempt[0])).size, 3);
    });
  }

  it("the last of five services gets at most eight attempts if each of the others has four instances", {
    needs: ["nested failures"],
  }, async (world) => {
    const ran: string[] = [];
    let instances = [await replica(world, "leaf", ran, down)];
    for (let level = 0; level < 4; level++) {
      const { safe } = world.client(instances, { retry }).service(Probe);
      instances = [];
      while (instances.length < 4) instances.push(await replica(world, "", [], () => safe(request)));
    }
    await world.run(failure(world.client(instances, { retry }).service(Probe).safe(request)));
    assert.ok(ran.length >= 2 && ran.length <= 8, `${ran.length} attempts`);
  });

  it("each parallel nested call may retry once, within the service's budget, if it may repeat at all", async (world) => {
    const ran: string[] = [];
    const leaf = await replica(world, "leaf", ran, down);
    const cases = [
      ["safe", { retry }, 10],
      ["safe", { retry: { ...retry, budget: { ratio: 0, perSecond: 0.2 } } }, 7],
      ["safe", { retries: false }, 5],
      ["plain", { retry }, 5],
    ] as const;
    for (const [method, options, attempts] of cases) {
      const nested = world.client(leaf, options).service(Probe)[method];
      const parent = await replica(world, "parent", [], async () => {
        await Promise.allSettled(Array.from({ length: 5 }, () => nested(request)));
        return request;
      });
      await world.run(world.client(parent).service(Probe).plain(request));
      assert.equal(ran.splice(0).length, attempts);
    }
  });

  it("a handler's calls are retried after its budget is spent, and add nothing to that budget", async (world) => {
    const ran: string[] = [];
    const leaf = await replica(world, "leaf", ran, () => (ran.length % 3 === 1 ? down() : request));
    const { safe } = world.client(leaf, { retry }).service(Probe);
    const parent = await replica(world, "parent", [], async (_, { retries }) => {
      for (let count = 0; count < 10; count++) await safe(request);
      return { text: `${retries.left} left` };
    });
    assert.deepEqual(await world.run(world.client(parent).service(Probe).plain(request)), { text: "0 left" });
  });
};
