// `npm run bench -- browser [--quick]` measures the CPU time that all of Chromium's processes spend per call. The four clients
// share one page and one origin, and take turns within each round.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { applyWSSHandler } from "@trpc/server/adapters/ws";
import { build } from "esbuild";
import { createServer } from "pipit";
import { httpHandler } from "pipit/http";
import { WebSocketServer } from "ws";
import { openChromium } from "./browser/chromium.ts";
import type { System } from "./browser/page.ts";
import { connectService } from "./http/connect-service.ts";
import { Bench } from "./http/contract.ts";
import { echo, hello, samples } from "./http/messages.ts";
import { router } from "./http/trpc-router.ts";
import { machineLine } from "./support/machine.ts";
import { median } from "./support/statistics.ts";
import { printTable, short } from "./support/table.ts";
import { versionsOf } from "./support/version.ts";
import { warmUp } from "./support/warm-up.ts";

const [rounds, sampleMs] = process.argv.includes("--quick") ? [3, 400] : [7, 1500];
const pairs: readonly (readonly [System, System])[] = [
  ["Pipit, WebSocket", "tRPC wsLink"],
  ["Pipit, fetch client", "connect-web"],
];
const loads = [
  { title: "tiny, one at a time", method: "hello", concurrency: 1 },
  { title: "tiny, 64 at once", method: "hello", concurrency: 64 },
  { title: "1 kB, 64 at once", method: "echo", concurrency: 64 },
] as const;

const pipit = httpHandler(createServer().handle(Bench, { hello, echo }));
const connect = connectNodeAdapter({
  requestPathPrefix: "/connect",
  routes: (routes) => routes.service(connectService, { hello, echo } as never),
});
const trpc = new WebSocketServer({ noServer: true });
applyWSSHandler({ wss: trpc, router });
const site = createHttpServer((request, response) => {
  if (request.url?.startsWith("/pipit/")) pipit.node(request, response);
  else if (request.url?.startsWith("/connect/")) connect(request, response);
  else response.setHeader("content-type", "text/html").end("<!doctype html>");
}).on("upgrade", (request, socket, head) => {
  if (request.url === "/pipit") pipit.upgrade(request, socket, head);
  else trpc.handleUpgrade(request, socket, head, (client) => trpc.emit("connection", client, request));
});
await once(site.listen(0, "127.0.0.1"), "listening");

const { outputFiles } = await build({
  entryPoints: [fileURLToPath(new URL("browser/page.ts", import.meta.url))],
  conditions: process.execArgv.includes("--conditions=pipit-source") ? ["pipit-source"] : [],
  bundle: true,
  minify: true,
  globalName: "bench",
  write: false,
});
const browser = await openChromium(`http://127.0.0.1:${(site.address() as AddressInfo).port}/`);
await browser.evaluate(outputFiles[0]?.text ?? "");
const inPage = (name: string, ...args: unknown[]): Promise<unknown> =>
  browser.evaluate(`bench.${name}(...${JSON.stringify(args)})`);

const cells = pairs
  .flat()
  .flatMap((system) => loads.map((load) => ({ system, load, micros: [] as number[], rates: [] as number[] })));
for (const { system, load } of cells) {
  const reply = JSON.stringify(await inPage("reply", system, load.method), (key, value: unknown) =>
    key === "$typeName" ? undefined : value,
  );
  assert.deepEqual(JSON.parse(reply), samples[load.method].reply, system);
  await warmUp(async () => 1 / ((await inPage("run", system, load.method, load.concurrency, sampleMs)) as number));
}
for (let round = 0; round < rounds; round++) {
  for (const { system, load, micros, rates } of cells) {
    const [cpuBefore, startMs] = [await browser.cpuSeconds(), performance.now()];
    const calls = (await inPage("run", system, load.method, load.concurrency, sampleMs)) as number;
    rates.push((calls * 1000) / (performance.now() - startMs));
    micros.push((((await browser.cpuSeconds()) - cpuBefore) * 1e6) / calls);
  }
}

const cellsOf = (system: System) => cells.filter((cell) => cell.system === system);
const rowOf = (system: System) => [
  system,
  ...cellsOf(system).map(({ micros, rates }) => `${short(median(micros))} (${short(median(rates))})`),
];
console.log(`${machineLine()}, ${browser.version}, ${versionsOf("@trpc/client", "@connectrpc/connect-web")}\n`);
printTable(
  ["browser CPU per call in µs (calls per second)", ...loads.map(({ title }) => title)],
  pairs.flatMap(([ours, theirs]) => {
    const ratios = cellsOf(ours).map(({ micros }, i) => median(micros) / median(cellsOf(theirs)[i]?.micros ?? []));
    return [rowOf(ours), rowOf(theirs), ["ratio of CPU", ...ratios.map((ratio) => ratio.toFixed(2))]];
  }),
);
await browser.close();
process.exit();
