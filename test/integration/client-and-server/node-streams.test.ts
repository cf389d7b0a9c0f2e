import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { collect, failure } from "../../../packages/conformance/test/support/outcome.ts";

const missing = new Error("ENOENT: no such file");

/** As `createReadStream` of a missing file: fails by an event, before anybody reads it. */
function missingFile(): Readable {
  return new Readable({ objectMode: true, construct: (done) => process.nextTick(done, missing), read() {} });
}

/** A file that stays open until it is read to its end, or destroyed. */
function openFile(): Readable {
  return new Readable({ objectMode: true, read() {} });
}

holdsEverywhere((it) => {
  it("a file that is missing fails its call, and nothing else", async (world) => {
    const server = world.server().handle(Probe, {
      sum: async (requests: AsyncIterable<unknown>) => ({ text: String((await collect(requests)).items.length) }),
      async *chat(requests: AsyncIterable<{ text: string }>) {
        yield* requests;
      },
    } as never);
    const client = world.client(await world.listen(server));
    const behind = world.client(await world.listen(server)).use((request, next) => next(request));
    const limited = client.service(Probe, { concurrency: { max: 1 } });
    for (const error of [
      await world.run(failure(client.call(Probe.methods.sum, missingFile()))),
      await world.run(failure(behind.call(Probe.methods.sum, missingFile()))),
      await world.run(failure(limited.sum(missingFile()))),
      (await world.run(collect(client.call(Probe.methods.chat, missingFile())))).error,
      (await world.run(collect(behind.call(Probe.methods.chat, missingFile())))).error,
    ]) {
      assert.deepEqual([error?.code, error?.cause], ["cancelled", missing]);
      assert.match(String(error?.message), /ENOENT/);
    }
    assert.deepEqual(await world.run(client.call(Probe.methods.sum, [{ text: "" }])), { text: "1" });
  });

  it("a file that is missing need not wait for a server", async (world) => {
    const address = await world.listen(world.server());
    world.faults.refuse(address);
    const call = world.client(address).call(Probe.methods.sum, missingFile(), { waitForReady: true });
    assert.equal((await world.run(failure(call))).cause, missing);
  });

  it("a stream whose call is never read may fail", async (world) => {
    const client = world.client(await world.listen(world.server()));
    const file = missingFile();
    void client.call(Probe.methods.chat, file);
    void world
      .client("nowhere:1")
      .use((request, next) => next(request))
      .call(Probe.methods.chat, missingFile());
    await world.run(new Promise<void>((resolve) => file.on("close", resolve)));
  });

  it("a file is closed if its call ends before it is read", async (world) => {
    const address = await world.listen(world.server());
    world.faults.refuse(address);
    const client = world.client(address);
    const full = client.service(Probe, { concurrency: { max: 1, maxQueued: 0 } });
    const aborted = { signal: AbortSignal.abort() };
    const ends: readonly ((file: Readable) => unknown)[] = [
      (file) => failure(client.call(Probe.methods.sum, file)),
      (file) => failure(client.call(Probe.methods.sum, file, aborted)),
      (file) => failure(full.sum(file, aborted)),
      (file) => collect(client.call(Probe.methods.chat, file)),
      (file) => client.call(Probe.methods.chat, file).return?.(),
      (file) => assert.throws(() => client.call(Probe.methods.sum, file, { timeoutMs: Number.NaN }), RangeError),
    ];
    for (const end of ends) {
      const file = openFile();
      await world.run(Promise.resolve(end(file)));
      assert.equal(file.destroyed, true, end.toString());
    }
  });

  it("a handler may return a file that is missing, or that its caller does not read", {
    needs: ["streams"],
  }, async (world) => {
    const files: Readable[] = [];
    const server = world.server({ onError: () => undefined }).handle(Probe, {
      items({ text }: { text: string }) {
        const file = text === "missing" ? missingFile() : openFile();
        files.push(file);
        return file;
      },
    } as never);
    const client = world.client(await world.listen(server));
    const { error } = await world.run(collect(client.call(Probe.methods.items, { text: "missing" })));
    assert.equal(error?.code, "internal");
    const left = await world.run(
      collect(client.call(Probe.methods.items, { text: "open" }, { timeoutMs: world.span(50) })),
    );
    assert.equal(left.error?.code, "deadline_exceeded");
    await world.until(() => files.length === 2 && files.every(({ destroyed }) => destroyed));
  });
});
