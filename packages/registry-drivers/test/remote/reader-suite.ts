import assert from "node:assert/strict";
import { describe, test } from "node:test";
import type { InstanceView, Registry } from "@pipit/core";
import { listServices } from "../../src/remote/remote-registry.ts";
import { registration, suiteService } from "../../../registry/test/registry-suite.ts";

/** Waits for a snapshot whose instances, as `show` describes them, are `expected`. */
export async function untilListed(
  registry: Registry,
  expected: string,
  show: (instance: InstanceView) => string = ({ id, state }) => `${id} ${state}`,
  service: string = suiteService,
): Promise<readonly InstanceView[]> {
  let seen = "no snapshot";
  for await (const { instances } of registry.watch(service, { signal: AbortSignal.timeout(45_000) })) {
    seen = instances.map(show).join(", ");
    if (seen === expected) return instances;
  }
  assert.fail(`Expected "${expected}", got "${seen}"`);
}

/** Checks that two services of one server are serving independently. Both registries give all services one name. */
export async function assertSharedName(writer: Registry, reader: Registry): Promise<void> {
  const first = await writer.register({ ...registration("a"), service: "first" });
  const second = await writer.register({ ...registration("a"), service: "second" });
  for (const isServing of [false, true]) {
    await first.setServing(isServing);
    await second.setServing(!isServing);
    await untilListed(reader, isServing ? "a up" : "a draining", undefined, "first");
    await untilListed(reader, isServing ? "a draining" : "a up", undefined, "second");
  }
}

/**
 * Tests that instances survive the trip through a server. The registry suite reads them from the registry that wrote them.
 *
 * @param open returns a function that connects to a part of the server that no other test uses
 */
export function readerSuite(name: string, open: () => () => Registry): void {
  const law = (title: string, run: (writer: Registry, reader: Registry) => Promise<void>): void => {
    test(title, { timeout: 120_000 }, async (t) => {
      const connect = open();
      const [writer, reader] = [connect(), connect()];
      t.after(() => Promise.all([writer.close(), reader.close()]));
      await run(writer, reader);
    });
  };

  describe(`through ${name}, another process sees`, () => {
    law("every field of an instance, and its service in the list of all", async (writer, reader) => {
      const fields = { weight: 0.25, zone: "z1", version: "2", tag: "canary", protocols: ["pipit", "grpc"] };
      const lease = await writer.register({ ...registration("a/1 é"), ...fields, metadata: { tag: "mine" } });
      assert.deepEqual(await untilListed(reader, "a/1 é up"), [{ ...lease.instance, state: "up" }]);
      assert.ok((await listServices(reader)).some((service) => service.endsWith(suiteService)));
    });

    law("each change of the weight", async (writer, reader) => {
      const lease = await writer.register(registration("a"));
      for (const weight of [3, 1, 0, 1]) {
        await lease.update({ weight });
        await untilListed(reader, `${weight} up`, (instance) => `${instance.weight} ${instance.state}`);
      }
    });

    law("an instance that is not serving as draining, from the start and later", async (writer, reader) => {
      const lease = await writer.register({ ...registration("a"), serving: false });
      await untilListed(reader, "a draining");
      for (const isServing of [true, false, true]) {
        await lease.setServing(isServing);
        await untilListed(reader, isServing ? "a up" : "a draining");
      }
    });

    law("the other instances of a process after one has left or was replaced", async (writer, reader) => {
      const show = ({ id, version, state }: InstanceView): string => `${id}${version}${state === "up" ? "" : "-"}`;
      const leases = [];
      for (const [i, id] of ["a", "b", "c"].entries())
        leases.push(await writer.register({ ...registration(id), port: i + 1 }));
      await untilListed(reader, "a, b, c", show);
      await leases[1]?.release();
      await untilListed(reader, "a, c", show);
      await writer.register({ ...registration("c"), port: 3, version: "2" });
      await leases[0]?.drain();
      await untilListed(reader, "a-, c2", show);
      await leases[0]?.release();
      await untilListed(reader, "c2", show);
    });

    law("no instance whose metadata could pass for Pipit's own fields", async (writer) => {
      const registering = writer.register({ ...registration("a"), metadata: { "pipit-tag": "canary" } });
      await assert.rejects(registering, /metadata key "pipit-tag" has a reserved prefix/);
    });
  });
}
