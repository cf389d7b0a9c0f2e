import { type ChildProcess, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import type { MemoryNow } from "./footprint/memory-now.ts";
import { machineLine } from "./support/machine.ts";
import { ask, next } from "./support/messages.ts";
import { startPinned } from "./support/pinned-process.ts";
import { median } from "./support/statistics.ts";
import { printTable } from "./support/table.ts";

/*
 * Measures what Pipit costs apart from its calls: the import in a new process, the time to the first reply, and the memory of a
 * connection that has been used. Always imports the built packages, also with `--source`, since loading TypeScript takes time of its own.
 */

const { values } = parseArgs({
  options: {
    quick: { type: "boolean", default: false },
    connections: { type: "string", default: "2000" },
  },
});
const starts = values.quick ? 7 : 15;
const connectionCount = Number(values.connections);
/** Pairs of new processes in which the memory per connection is measured. Results differ by a third from pair to pair. */
const memoryRuns = values.quick ? 1 : 5;

/** Calls on each connection before its memory is measured. By then its method is bound, and everything created on first use exists. */
const callsEach = 6;

/** Code for a new process that imports a module, and prints what that cost. */
const importing = (name: string): string => `
  const { rss } = process.memoryUsage();
  const usage = process.cpuUsage();
  const startMs = performance.now();
  await import(${JSON.stringify(name)});
  const ms = performance.now() - startMs;
  const { user, system } = process.cpuUsage(usage);
  const mib = (process.memoryUsage().rss - rss) / 1_048_576;
  console.log(JSON.stringify({ ms, cpuMs: (user + system) / 1000, mib }));`;

/** Code for a new process that makes one call, and prints when the reply came. Does not use `performance`, which takes time to load. */
const calling = (port: string): string => `
  import { createClient, service, string, struct, unary } from "pipit";
  const tiny = unary(struct({ name: string }), struct({ message: string }), { idempotency: "safe" });
  const client = createClient({ target: "127.0.0.1:${port}" });
  const { message } = await client.service(service("bench.Bench", { tiny })).tiny({ name: "bench" });
  const ms = process.uptime() * 1000;
  const { user, system } = process.cpuUsage();
  if (message !== "Hello, bench!") throw new Error("wrong answer");
  console.log(JSON.stringify({ ms, cpuMs: (user + system) / 1000, mib: process.memoryUsage().rss / 1_048_576 }));
  await client.close();`;

/** The same with a bare socket, and a frame of the raw limit as bytes (see `rpc/limit.ts`). */
const callingByHand = (port: string): string => `
  import net from "node:net";
  const socket = net.connect({ port: ${port}, host: "127.0.0.1", noDelay: true });
  socket.write(Buffer.from([11, 0, 0, 0, 0, 0, 0, 0, 0, 5, 98, 101, 110, 99, 104]));
  socket.once("data", (chunk) => {
    const ms = process.uptime() * 1000;
    const { user, system } = process.cpuUsage();
    if (chunk.latin1Slice(10) !== "Hello, bench!") throw new Error("wrong answer");
    console.log(JSON.stringify({ ms, cpuMs: (user + system) / 1000, mib: process.memoryUsage().rss / 1_048_576 }));
    socket.destroy();
  });`;

const nothing = "data:text/javascript,export{}";
const emptyPackage = "empty-package";

console.log(machineLine());
console.log();
const rows: string[][] = [];
const server = await startServer("pipit");
const limit = await startServer("limit");
const folder = mkdtempSync(join(tmpdir(), "pipit-footprint-"));
const packageFolder = writeEmptyPackage();
const here = fileOf(".");
const cases = {
  nothing: () => fresh(importing(nothing), here),
  empty: () => fresh(importing(emptyPackage), packageFolder),
  net: () => fresh(importing("node:net"), here),
  pipit: () => fresh(importing("pipit"), here),
  cached: () => fresh(importing("pipit"), here, { NODE_COMPILE_CACHE: join(folder, "cache") }),
  codec: () => fresh(importing("@pipit/codec"), here),
  byHand: () => fresh(callingByHand(limit.port), here),
  call: () => fresh(calling(server.port), here),
};
const runs = new Map<string, Fresh[]>(Object.keys(cases).map((name) => [name, []]));
for (let round = 0; round < starts; round++) {
  for (const [name, start] of Object.entries(cases)) runs.get(name)?.push(start());
}
rmSync(folder, { recursive: true });
const all = (name: string): readonly Fresh[] => runs.get(name) ?? [];
/** Median difference between two cases of the same round, since other work on the machine disturbs both alike. */
const above = (name: string, base: string, of: keyof Fresh): number =>
  median(all(name).map((run, round) => run[of] - (all(base)[round]?.[of] ?? 0)));
add("import of pipit, above an empty module", above("pipit", "nothing", "ms"), 6, "ms");
compare("the same, processor time", above("pipit", "nothing", "cpuMs"), "ms");
compare("of which Node's, for any package: an empty one", above("empty", "nothing", "ms"), "ms");
if (hasCompileCache()) {
  compare("import of pipit with NODE_COMPILE_CACHE, second start on", above("cached", "nothing", "ms"), "ms");
}
compare("import of @pipit/codec alone", above("codec", "nothing", "ms"), "ms");
compare("import of node:net, all that the raw limit needs", above("net", "nothing", "ms"), "ms");
add("memory of the import of pipit, above an empty module", above("pipit", "nothing", "mib"), 2, "MiB");
compare("of which Node's, for any package: an empty one", above("empty", "nothing", "mib"), "MiB");
compare("import of node:net", above("net", "nothing", "mib"), "MiB");
add("first reply, behind the raw limit", above("call", "byHand", "ms"), 12, "ms");
compare("the same, processor time", above("call", "byHand", "cpuMs"), "ms");
compare("first reply of the raw limit, from the start of the process", median(all("byHand").map(({ ms }) => ms)), "ms");

server.process.disconnect();
limit.process.disconnect();
const used = await connectionMemory("pipit");
const bare = await connectionMemory("net");
const grpc = await connectionMemory("pipit-grpc");
const { client, server: atServer } = used;
add(`a connection and its client after ${callsEach} calls, of ${connectionCount}`, median(client), 27, "kB", client);
compare("a socket of node:net alone, after as many", median(bare.client), "kB");
add("a connection at the server", median(atServer), 24, "kB", atServer);
const heldOf = ({ heldAtClient, heldAtServer }: Memories): number => median(heldAtClient) + median(heldAtServer);
add("objects of a connection over gRPC, both ends, to one of Pipit's own", heldOf(grpc) / heldOf(used), 1.25, "×");
printTable(["what", "measured", "goal", ""], rows);

/** What a new process measured about itself. */
interface Fresh {
  readonly ms: number;
  /** Processor time of all its threads. Varies less than elapsed time when the machine does other work. */
  readonly cpuMs: number;
  /** Growth of its resident memory. */
  readonly mib: number;
}

function add(what: string, measured: number, goal: number, unit: string, samples: readonly number[] = []): void {
  const spread =
    samples.length < 2 ? "" : ` (${Math.min(...samples).toFixed(1)} to ${Math.max(...samples).toFixed(1)})`;
  rows.push([
    what,
    `${measured.toFixed(unit === "×" ? 2 : 1)} ${unit}${spread}`,
    `≤ ${goal} ${unit}`,
    measured <= goal ? "met" : "NOT met",
  ]);
}

/** Adds a row without a goal, for comparison. */
function compare(what: string, measured: number, unit: string): void {
  rows.push([`– ${what}`, `${measured.toFixed(1)} ${unit}`, "", ""]);
}

/** Writes an empty package. Returns the folder in which it can be imported by its name. */
function writeEmptyPackage(): string {
  const place = join(folder, "node_modules", emptyPackage);
  mkdirSync(place, { recursive: true });
  writeFileSync(join(place, "package.json"), JSON.stringify({ type: "module", exports: "./index.js" }));
  writeFileSync(join(place, "index.js"), "export {};\n");
  return folder;
}

/** Whether this Node supports `NODE_COMPILE_CACHE`, as it does from 22.1 on. */
function hasCompileCache(): boolean {
  const [major = 0, minor = 0] = process.versions.node.split(".").map(Number);
  return major > 22 || (major === 22 && minor >= 1);
}

/** Kilobytes per used connection at both ends, for several pairs of processes: resident ones, and those that its objects take. */
type Memories = Readonly<Record<"client" | "server" | "heldAtClient" | "heldAtServer", readonly number[]>>;

async function connectionMemory(kind: "pipit" | "pipit-grpc" | "net"): Promise<Memories> {
  const kilobytes = { client: [], server: [], heldAtClient: [], heldAtServer: [] } as Record<keyof Memories, number[]>;
  for (let run = 0; run < memoryRuns; run++) {
    const to = await startServer(kind === "net" ? "limit" : kind);
    const args = [kind, to.port];
    const from = startPinned(fileOf("footprint/client-process.ts"), args, { nodeFlags: ["--expose-gc"] });
    await next(from);
    const before = { client: await memory(from), server: await memory(to.process) };
    from.send({ connections: connectionCount, callsEach });
    await next(from);
    const after = { client: await memory(from), server: await memory(to.process) };
    const each = (grown: number): number => grown / connectionCount / 1000;
    kilobytes.client.push(each(after.client.rss - before.client.rss));
    kilobytes.server.push(each(after.server.rss - before.server.rss));
    kilobytes.heldAtClient.push(each(after.client.held - before.client.held));
    kilobytes.heldAtServer.push(each(after.server.held - before.server.held));
    from.disconnect();
    to.process.disconnect();
  }
  return kilobytes;
}

interface Server {
  readonly process: ChildProcess;
  readonly port: string;
}

/** Runs the text of a module in a new process, without the flags of this one. */
function fresh(code: string, cwd: string, env: NodeJS.ProcessEnv = {}): Fresh {
  const options = { cwd, encoding: "utf8" as const, env: { ...process.env, ...env } };
  const { stdout, stderr, status } = spawnSync(process.execPath, ["--input-type=module", "--eval", code], options);
  if (status !== 0) throw new Error(`A fresh process failed: ${stderr}`);
  return JSON.parse(stdout) as Fresh;
}

async function startServer(system: string): Promise<Server> {
  const process = startPinned(fileOf("footprint/server-process.ts"), [system], { nodeFlags: ["--expose-gc"] });
  const { port } = await next<{ port: number }>(process);
  return { process, port: String(port) };
}

function memory(child: ChildProcess): Promise<MemoryNow> {
  return ask<MemoryNow>(child, {});
}

function fileOf(path: string): string {
  return fileURLToPath(new URL(path, import.meta.url));
}
