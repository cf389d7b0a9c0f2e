/** Measures the server's CPU time for lists of database rows, and prints the table. */
import assert from "node:assert/strict";
import { h2loadCaller } from "../../realistic/h2load.ts";
import { type Effort, type Measurement, measure, type Setup } from "../../realistic/measure.ts";
import type { Caller } from "../../realistic/processes.ts";
import { printTable, short } from "../../support/table.ts";
import { versionOf } from "../../support/version.ts";
import { buildServer } from "../server-program.ts";
import { type Page, pages } from "./pages.ts";
import { type System, type SystemName, systems } from "./systems.ts";

const titles: Readonly<Record<SystemName, string>> = {
  "trpc-superjson": `tRPC ${versionOf("@trpc/server")} with superjson`,
  trpc: `tRPC ${versionOf("@trpc/server")}, dates as strings`,
  orpc: `oRPC ${versionOf("@orpc/server")}`,
  hono: `Hono ${versionOf("hono")}, dates as strings`,
  "pipit-zod": "Pipit with Zod",
  "pipit-parsing": "Pipit with Zod, parsed in the handler",
  "pipit-struct": "Pipit with a `struct`",
};
const names = Object.keys(systems) as SystemName[];

/** Prints a column for each of the named pages: the ratios to the first system, and then the times. */
export async function printRowsTable(pageNames: readonly string[], effort: Effort): Promise<void> {
  const startServer = await buildServer("rows/server.ts");
  const columns: Map<SystemName, Measurement>[] = [];
  for (const pageName of pageNames) {
    const page = pages[pageName] as Page;
    const able = names.filter((name) => systems[name].runsFunctions || !page.hasFunctions);
    const setUp = async (name: SystemName): Promise<Setup> => {
      const server = await startServer(name, pageName);
      const caller = await callerOf(systems[name], page, `http://127.0.0.1:${server.port}`);
      return { caller, measured: [server], others: [], warmUp: 1, minCalls: 10_000 / page.rows };
    };
    const pace = { warmUpCalls: page.rows === 1 ? 1000 : 5000 / page.rows };
    const results = await measure(await Promise.all(able.map(setUp)), pace, effort);
    columns.push(new Map(able.map((name, i) => [name, results[i] as Measurement])));
  }
  const print = (title: string, cellOf: (own: Measurement, first: Measurement) => string): void => {
    const cellsOf = (name: SystemName): string[] =>
      columns.map((column) => {
        const own = column.get(name);
        return own === undefined ? "" : cellOf(own, column.get("trpc-superjson") as Measurement);
      });
    printTable(
      [title, ...pageNames.map((name) => (pages[name] as Page).title)],
      names.map((name) => [titles[name], ...cellsOf(name)]),
    );
    console.log();
  };
  print("server", (own, first) => short(own.cpuUs / first.cpuUs));
  print("CPU µs", ({ cpuUs, spread }) => `${short(cpuUs)} ±${Math.round(spread * 100)} %`);
}

/** Checks the result of one call by the system's own client. Returns a caller that repeats the request of that call. */
async function callerOf(system: System, page: Page, origin: string): Promise<Caller> {
  let caller: Caller | undefined;
  const result = await system.call(page, origin, async (request) => {
    const [headers, body] = [Object.fromEntries(request.headers), await request.text()];
    const response = await fetch(request.url, { method: "POST", headers, body });
    const replyBytes = (await response.clone().arrayBuffer()).byteLength;
    caller = h2loadCaller(request.url, { headers, body, replyBytes }, ["--h1", "-c", "4"]);
    return response;
  });
  const expected = page.schema.parse(page.reply);
  assert.deepEqual(result, system.keepsDates ? expected : JSON.parse(JSON.stringify(expected)));
  return caller as Caller;
}
