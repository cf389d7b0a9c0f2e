/** The table of lists of database rows. */
import assert from "node:assert/strict";
import type { Row, Table } from "../../support/command.ts";
import type { RunningSide, Side } from "../../support/compare.ts";
import { sideOf } from "../../support/processes.ts";
import { versionsOf } from "../../support/version.ts";
import { httpLoad, type Post } from "../load.ts";
import { startServer } from "../programs.ts";
import { type Page, pages } from "./pages.ts";
import { type SystemName, systems } from "./systems.ts";

const names: Readonly<Record<SystemName, string>> = {
  "pipit-zod": "Pipit, with Zod",
  "pipit-parsing": "Pipit, parsed in the handler",
  "pipit-struct": "Pipit, with a `struct`",
  "trpc-superjson": "tRPC with superjson",
  trpc: "tRPC",
  orpc: "oRPC",
  hono: "Hono",
};

/** One row for each page. */
export const lists: Table = {
  rows: Object.fromEntries(Object.entries(pages).map(([name, page]) => [name, rowOf(name, page)])),
  versions: () => versionsOf("@trpc/server", "superjson", "@orpc/server", "hono", "@hono/node-server", "zod"),
  rounds: 4,
};

function rowOf(pageName: string, page: Page): Row {
  const sides = (Object.keys(names) as SystemName[])
    .filter((system) => systems[system].runsFunctions || !page.hasFunctions)
    .map((system): [string, Side] => [names[system], (checkout) => start(system, pageName, checkout)]);
  const pace = page.rows === 1 ? { warmUp: 10_000, slice: 200 } : { warmUp: 500, slice: 16 };
  return { title: page.title, ...pace, slices: 8, sides: Object.fromEntries(sides) };
}

/** Checks the result of one call by the system's own client. The load then repeats the request of that call. */
async function start(name: SystemName, pageName: string, checkout: string | undefined): Promise<RunningSide> {
  const [system, page] = [systems[name], pages[pageName] as Page];
  const server = await startServer("rows/server", [name, pageName], checkout);
  const posts: Post[] = [];
  const result = await system.call(page, `http://127.0.0.1:${server.port}`, async (request) => {
    const [headers, body] = [Object.fromEntries(request.headers), await request.text()];
    const response = await fetch(request.url, { method: "POST", headers, body });
    posts.push({ url: request.url, headers, body, replyBytes: (await response.clone().arrayBuffer()).byteLength });
    return response;
  });
  const expected = page.schema.parse(page.reply);
  assert.deepEqual(
    withoutUndefined(result),
    system.keepsDates ? withoutUndefined(expected) : JSON.parse(JSON.stringify(expected)),
  );
  return sideOf(httpLoad(posts, 4), [server]);
}

/** Some systems deliver a property that is `undefined`, and others leave it out. */
function withoutUndefined(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutUndefined);
  if (typeof value !== "object" || value === null || value instanceof Date) return value;
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  return Object.fromEntries(fields.map(([name, field]) => [name, withoutUndefined(field)]));
}
