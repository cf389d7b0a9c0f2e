/// <reference lib="esnext.temporal" />
// Python's Timestamp and Duration have the same nanoseconds as the Temporal values, in requests and in replies.
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { createClient, createServer, service, string, struct, temporal, unary } from "pipit";
import { grpc } from "pipit/grpc";
import * as z from "zod";
import { importModule } from "../../src/contracts/import-module.ts";
import { pipit } from "../../test/pipit.ts";
import { assertCompiles, modulesFolder } from "../modules-folder.ts";

const { PYTHON = "" } = process.env;
const cwd = import.meta.dirname;
const proto = join(cwd, "lease.proto");
const folder = modulesFolder();

const samples = [
  ["2030-01-31T12:00:00.123456789Z", "PT90M", "1896091200123456789", "5400000000000"],
  ["1969-12-31T23:59:59.999999999Z", "-PT0.000000001S", "-1", "-1"],
  ["0001-01-01T00:00:00.000000001Z", "-PT1H0.25S", "-62135596799999999999", "-3600250000000"],
  ["9999-12-31T23:59:59.999999999Z", "PT87659999H0.999999999S", "253402300799999999999", "315575996400999999999"],
  ["1970-01-01T00:00:00Z", "PT0S", "0", "0"],
].map(([instant = "", duration = "", at = "", ttl = ""]) => ({
  lease: { at: Temporal.Instant.from(instant), ttl: Temporal.Duration.from(duration) },
  nanos: { at, ttl },
}));

/** The nanoseconds of a decoded time: a Temporal value, or the fields of a generated message. */
function nanosOf(time: unknown): string {
  if (time instanceof Temporal.Instant) return String(time.epochNanoseconds);
  if (time instanceof Temporal.Duration) return nanosOf(new Temporal.Instant(0n).add(time));
  const { seconds, nanos } = time as { seconds: bigint; nanos: number };
  return String(seconds * 1_000_000_000n + BigInt(nanos));
}

const count = (lease: { at: unknown; ttl: unknown }) => ({ at: nanosOf(lease.at), ttl: nanosOf(lease.ttl) });

const Nanos = struct({ at: string, ttl: string });
const Lease = struct({ at: temporal(Temporal.Instant), ttl: temporal(Temporal.Duration) });
const contractOf = (type: typeof Lease) => service("Leases", { count: unary(type, Nanos), create: unary(Nanos, type) });
type Leases = ReturnType<typeof contractOf>;

/** Writes the module that `pipit generate` prints, and returns its contract. */
async function written(name: string, ...options: readonly string[]): Promise<Leases> {
  const path = join(folder, `${name}.ts`);
  writeFileSync(path, (await pipit(["generate", proto, ...options])).out);
  return ((await importModule(path)) as { Leases: Leases }).Leases;
}

const ZodLease = z.object({ at: z.instanceof(Temporal.Instant), ttl: z.instanceof(Temporal.Duration) });
const contracts = {
  "temporal()": contractOf(Lease),
  Zod: contractOf(ZodLease as never),
  "pipit generate": await written("generated"),
};

for (const [name, contract] of Object.entries(contracts)) {
  test(`a client calls Python [${name}]`, async (t) => {
    const python = spawn(PYTHON, ["-B", "peer.py"], { cwd, stdio: ["pipe", "pipe", "inherit"] });
    const exited = once(python, "exit");
    t.after(() => (python.stdin.end(), exited));
    const [port] = (await Promise.race([once(python.stdout, "data"), exited])) as [unknown];
    await using client = createClient({ target: `127.0.0.1:${Number(port)}`, transport: grpc({ proto }) });
    const leases = client.service(contract);
    for (const { lease, nanos } of samples) {
      assert.deepEqual([await leases.count(lease), count(await leases.create(nanos))], [nanos, nanos]);
    }
  });

  test(`Python calls a server [${name}]`, async () => {
    const create = ({ at }: { at: string }) => samples.find(({ nanos }) => nanos.at === at)?.lease ?? assert.fail(at);
    await using server = createServer().handle(contract, { count, create });
    const { port } = await server.listen({ host: "127.0.0.1", transport: grpc({ proto }) });
    const args = ["-B", "peer.py", `127.0.0.1:${port}`, JSON.stringify(samples.map(({ nanos }) => nanos))];
    const { stdout } = await promisify(execFile)(PYTHON, args, { cwd });
    assert.equal(stdout, samples.map(({ nanos }) => `${nanos.at} ${nanos.ttl}\n`.repeat(2)).join(""));
  });
}

test("callers and handlers pass Temporal values to the written modules without a cast", async () => {
  await written("strings", "--int64=string");
  for (const name of ["generated", "strings"]) {
    const source = `/// <reference lib="esnext.temporal" />
      import { createClient, createServer } from "pipit";
      import { Leases } from "./${name}.ts";
      const lease = { at: Temporal.Now.instant(), ttl: Temporal.Duration.from("PT90M") };
      const leases = createClient({ target: "localhost:1" }).service(Leases);
      await leases.count(lease);
      // @ts-expect-error -- a date is no point in time
      await leases.count({ ...lease, at: Temporal.Now.plainDateISO() });
      createServer().handle(Leases, { count: () => ({ at: "", ttl: "" }), create: () => lease });`;
    writeFileSync(join(folder, `use-${name}.ts`), source);
  }
  assertCompiles(folder);
});
