// Server CPU time per JSON call over HTTP/1.1, beside node:http, Fastify, Hono, connect-node and tRPC. Needs Linux.
// A second table has lists of database rows, beside tRPC, oRPC and Hono; `--systems` does not apply to it.
// `npm run bench -- http [--systems NAME,…] [--only hello,echo,rows] [--rounds N] [--quick] [--together]`
// `--together` loads all servers at once, on one core, which gives steadier ratios on a busy machine.
// `--quick` compares only with node:http, and measures one list.
// PIPIT_BENCH_NODE_FLAGS passes flags to the servers, such as `--cpu-prof`.
import assert from "node:assert/strict";
import { loadavg } from "node:os";
import { parseArgs } from "node:util";
import { installDebianPackages } from "../tooling/debian-packages.ts";
import { type Exchange, exchanges } from "./http/requests.ts";
import { pages } from "./http/rows/pages.ts";
import { printRowsTable } from "./http/rows/table.ts";
import { buildServer } from "./http/server-program.ts";
import { type SystemName, systems } from "./http/systems.ts";
import { h2loadCaller } from "./realistic/h2load.ts";
import { type Measurement, measure, type Setup } from "./realistic/measure.ts";
import type { Caller } from "./realistic/processes.ts";
import { choose } from "./support/choose.ts";
import { machineLine } from "./support/machine.ts";
import { printTable, short } from "./support/table.ts";
import { versionsOf } from "./support/version.ts";

type MethodName = keyof typeof exchanges;

const text = { type: "string" } as const;
const flag = { type: "boolean" } as const;
const { values } = parseArgs({ options: { systems: text, only: text, rounds: text, quick: flag, together: flag } });
// h2load reconnects for each round, so short rounds would measure the accepting of connections.
const effort = values.quick
  ? { warmUpMs: 2500, rounds: Number(values.rounds ?? 3), roundMs: 600, quick: true }
  : { warmUpMs: 2500, rounds: Number(values.rounds ?? 5), roundMs: 500 };
// The table of rows has many cells, and its four connections need no long rounds.
const rowsEffort = { ...effort, warmUpMs: 2000, roundMs: 250, together: values.together };
const chosen = values.systems ?? (values.quick ? "pipit-struct,pipit-zod,pipit-hono" : undefined);
const names = [...new Set(["node", ...choose(chosen, Object.keys(systems))])] as SystemName[];
const workloads = choose(values.only, [...Object.keys(exchanges), "rows"]);
const methods = workloads.filter((name) => name !== "rows") as MethodName[];

const connections = 64;

/** What Chromium sends with a `fetch` from a page of the same origin, apart from `origin`. */
const browserHeaders = {
  "content-type": "application/json",
  "user-agent": "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36",
  "sec-ch-ua": '"Chromium";v="140", "Not=A?Brand";v="24"',
  "sec-ch-ua-mobile": "?0",
  "sec-ch-ua-platform": '"Linux"',
  "sec-fetch-site": "same-origin",
  "sec-fetch-mode": "cors",
  "sec-fetch-dest": "empty",
  accept: "*/*",
  "accept-language": "en-US,en;q=0.9",
  referer: "http://127.0.0.1/",
  // No `accept-encoding`: connect-node alone would compress the larger reply.
};

await installDebianPackages({ h2load: "nghttp2-client" });
const startServer = await buildServer("server.ts");
console.log(`${machineLine()}\n${versionsOf("zod", "superjson", "@hono/node-server")}\n`);
if (methods.length > 0) await printMethodsTable();
if (workloads.includes("rows")) await printRowsTable(values.quick ? ["hundred"] : Object.keys(pages), rowsEffort);
console.log(`Load average at the end: ${loadavg()[0]?.toFixed(1)}`);

async function printMethodsTable(): Promise<void> {
  const results: Measurement[][] = [];
  for (const method of methods) {
    const setups = await Promise.all(names.map((name) => setUp(name, method)));
    results.push(await measure(setups, { warmUpCalls: 2000 }, { ...effort, together: values.together }));
  }
  printTable(
    ["server", ...methods.flatMap((method) => [method === "hello" ? "tiny" : "1 kB", "CPU µs", "spread"])],
    names.map((name, i) => [systems[name].title, ...results.flatMap((column) => cellsOf(i, column))]),
  );
  console.log();
}

async function setUp(name: SystemName, method: MethodName): Promise<Setup> {
  const server = await startServer(name);
  const origin = `http://127.0.0.1:${server.port}`;
  const [url, headers] = [`${origin}/bench.Bench/${method}`, { ...browserHeaders, origin }];
  const post = (body: string): Promise<Response> => fetch(url, { method: "POST", headers, body });
  if (name !== "node") {
    const { status } = await post(JSON.stringify({ ...exchanges[method][0]?.request, name: {}, customer: {} }));
    assert.equal(status, 400, `${name} must reject an invalid request`);
  }
  const flags = ["--h1", "-c", String(connections / exchanges[method].length)];
  const callerOf = async ({ request, reply }: Exchange): Promise<Caller> => {
    const body = JSON.stringify(request);
    const answer = await (await post(body)).text();
    assert.deepEqual(JSON.parse(answer), name === "trpc" ? { result: { data: reply } } : reply, `${name}: ${answer}`);
    return h2loadCaller(url, { headers, body, replyBytes: Buffer.byteLength(answer) }, flags);
  };
  const caller = sideBySide(await Promise.all(exchanges[method].map(callerOf)));
  return { caller, measured: [server], others: [], warmUp: 1, minCalls: 10_000 };
}

/** Divides the calls of each round among `callers`, because one h2load sends only one body. */
function sideBySide(callers: readonly Caller[]): Caller {
  return {
    async run({ calls }) {
      const results = await Promise.all(
        callers.map((caller, i) => caller.run({ calls: Math.floor((calls + i) / callers.length) })),
      );
      return { failure: results.map(({ failure }) => failure).join(""), p99Ms: Number.NaN };
    },
    cpuUs: () => callers.reduce((sum, caller) => sum + caller.cpuUs(), 0),
    stop() {
      for (const caller of callers) caller.stop();
    },
  };
}

function cellsOf(row: number, column: readonly Measurement[]): string[] {
  const { cpuUs, spread } = column[row] as Measurement;
  return [short(cpuUs / (column[0] as Measurement).cpuUs), short(cpuUs), `±${Math.round(spread * 100)} %`];
}
