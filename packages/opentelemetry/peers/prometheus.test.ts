import assert from "node:assert/strict";
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { metrics } from "@opentelemetry/api";
import { PrometheusExporter, PrometheusSerializer } from "@opentelemetry/exporter-prometheus";
import { MeterProvider } from "@opentelemetry/sdk-metrics";
import { startTelemetry } from "@pipit/opentelemetry";
import {
  type Context,
  createClient,
  createServer,
  type PipitClient,
  RpcError,
  type Server,
  service,
  string,
  unary,
} from "pipit";
import { freePort } from "../../../tooling/free-port.ts";
import { until } from "../../../tooling/until.ts";
import { startTracing } from "../../../tooling/tracing.ts";

/*
 * Everything that the alerts are about happens to one process at once, with the real SDK. Two pages of its metrics are recorded, and
 * a real Prometheus reads them in turn. Then each query of the dashboard has data, and each alert would begin:
 * with the names that the process gives, and with those that metrics have which come by OTLP.
 */

const polling = { timeoutMs: 120_000, intervalMs: 100 };

/** Two jobs that read the same page, and how the second one renames metrics: with their units, and without `_total`, which a collector may leave out. */
const jobs = {
  scraped: [],
  "by-otlp": [
    { regex: "(rpc_.+_duration|pipit_event_loop_delay)(.*)", replacement: "${1}_seconds$2" },
    { regex: "(pipit_.+)_total", replacement: "$1" },
  ],
};

const folder = fileURLToPath(new URL("../prometheus/", import.meta.url));
const Shop = service("shop.Shop", { price: unary(string, string, { idempotency: "safe" }) });
const Queue = service("shop.Queue", { wait: unary(string, string) });
const isOver = new AbortController();
const closing: (() => unknown)[] = [];
let prometheus: string;
/** By job, the time of a successful scrape of the last page. Later scrapes may time out, which marks series as stale. */
const readAt = new Map<string | undefined, string>();

before(async () => {
  startTelemetry();
  startTracing();
  const exporter = new PrometheusExporter({ preventServerStart: true });
  metrics.setGlobalMeterProvider(new MeterProvider({ readers: [exporter] }));
  const causeTrouble = await trouble();
  const record = async (): Promise<string> => {
    await causeTrouble();
    return new PrometheusSerializer().serialize((await exporter.collect()).resourceMetrics);
  };
  // Rates need two readings.
  await replay([await record(), await record()]);
});

after(async () => {
  isOver.abort();
  for (const close of closing.reverse()) await close();
});

test("promtool accepts the alerts", () => {
  const { status, stdout, stderr } = spawnSync("promtool", ["check", "rules", join(folder, "alerts.yaml")], {
    encoding: "utf8",
  });
  assert.equal(status, 0, stdout + stderr);
});

test("each query of the dashboard returns data", async () => {
  const { panels, templating } = JSON.parse(readFileSync(join(folder, "dashboard.json"), "utf8")) as {
    panels: { title: string; targets?: { expr: string; interval?: string }[] }[];
    templating: { list: { name: string; query: string | { query: string } }[] };
  };
  const queries = panels.flatMap(({ title, targets = [] }) => targets.map((target) => ({ title, ...target })));
  assert.ok(queries.length >= 15);
  for (const { title, expr, interval } of queries) {
    // The SDK sends metrics by OTLP once a minute. Grafana takes the rate of four times the interval, which else is 15 s.
    assert.equal(interval, expr.includes("$__rate_interval") ? "1m" : undefined, title);
    for (const job of Object.keys(jobs)) {
      const query = expr.replaceAll("$__rate_interval", "4m").replaceAll("$job", job);
      assert.doesNotMatch(query, /\$/);
      await hasData(title, query, job);
    }
  }
  const job = templating.list.find(({ name }) => name === "job")?.query as { query: string };
  const [, metric = ""] = /^label_values\((.+), job\)$/.exec(job.query) ?? [];
  for (const name of Object.keys(jobs)) await hasData("the list of services", metric, name);
});

test("each alert would begin, since what it is about has happened", async () => {
  const { data } = await ask<{ groups: { rules: { name: string; query: string }[] }[] }>("rules?type=alert");
  const rules = data.groups.flatMap((group) => group.rules);
  assert.equal(rules.length, 7);
  for (const { name, query } of rules)
    for (const job of Object.keys(jobs)) await hasData(name, `(${query}) and on (job) recorded_page`, job);
});

/** Starts Prometheus, and serves each page until every job has stored it. */
async function replay(pages: readonly string[]): Promise<void> {
  let current = 0;
  const server = createHttpServer((_request, response) => {
    response.setHeader("content-type", "text/plain").end(`recorded_page ${current}\n${pages[current]}`);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  closing.push(() => server.close());
  prometheus = await startPrometheus((server.address() as AddressInfo).port);
  for (const page of pages.keys()) {
    current = page;
    await until(
      async () => {
        const samples = await evaluate(`timestamp(recorded_page) and recorded_page == ${page}`);
        for (const { metric, value } of samples) readAt.set(metric.job, value[1]);
        return samples.length === Object.keys(jobs).length;
      },
      { ...polling, what: `every job has read page ${page}` },
    );
  }
}

/** Asserts that a query has a result for the job, at the time when that job read the last page. */
async function hasData(what: string, query: string, job: string): Promise<void> {
  const samples = await evaluate(query, readAt.get(job));
  assert.ok(
    samples.some(({ metric, value }) => (metric.job ?? job) === job && !Number.isNaN(Number(value[1]))),
    `${what}: no data of ${job} for ${query}`,
  );
}

/** @param time in seconds. Default: now. */
async function evaluate(query: string, time = "") {
  const { data } = await ask<{ result: { metric: { job?: string }; value: [number, string] }[] }>(
    `query?query=${encodeURIComponent(query)}&time=${time}`,
  );
  return data.result;
}

async function ask<T>(path: string): Promise<{ data: T }> {
  const response = await fetch(`${prometheus}/api/v1/${path}`);
  const answer = (await response.json()) as { status: string; error?: string; data: T };
  assert.equal(answer.status, "success", answer.error);
  return answer;
}

async function startPrometheus(target: number): Promise<string> {
  const data = mkdtempSync(join(tmpdir(), "pipit-prometheus-"));
  closing.push(() => rmSync(data, { recursive: true, force: true }));
  const config = {
    global: { scrape_interval: "1s", evaluation_interval: "1s" },
    rule_files: [join(folder, "alerts.yaml")],
    scrape_configs: Object.entries(jobs).map(([name, rules]) => ({
      job_name: name,
      static_configs: [{ targets: [`127.0.0.1:${target}`] }],
      metric_relabel_configs: rules.map((rule) => ({
        ...rule,
        source_labels: ["__name__"],
        target_label: "__name__",
      })),
    })),
  };
  // JSON is YAML, too.
  writeFileSync(join(data, "prometheus.yml"), JSON.stringify(config));
  const address = `127.0.0.1:${await freePort()}`;
  const flags = [
    `--config.file=${data}/prometheus.yml`,
    `--storage.tsdb.path=${data}/data`,
    `--web.listen-address=${address}`,
  ];
  const server: ChildProcess = spawn("prometheus", flags, { stdio: "ignore" });
  closing.push(async () => {
    const ended = new Promise((resolve) => server.once("exit", resolve));
    server.kill();
    await ended;
  });
  await until(
    () =>
      fetch(`http://${address}/-/ready`).then(
        ({ ok }) => ok,
        () => false,
      ),
    { ...polling, what: "Prometheus is ready" },
  );
  return `http://${address}`;
}

async function listening(server: Server): Promise<string> {
  const { port } = await server.listen();
  closing.push(() => server.close({ graceMs: 0 }));
  return `127.0.0.1:${port}`;
}

function client(target: string | string[]): PipitClient {
  const made = createClient({ target, retry: { budget: { perSecond: 100 } } });
  closing.push(() => made.close({ graceMs: 0 }));
  return made;
}

/** Starts servers that fail, are full, or are away. Returns a function that calls them and blocks the event loop. */
async function trouble(): Promise<() => Promise<void>> {
  const quiet = { onError: () => undefined, overloadProtection: false } as const;
  const bad = createServer(quiet).handle(Shop, {
    price() {
      throw new Error("A bug");
    },
  });
  const flaky = createServer(quiet).handle(Shop, {
    price(text: string, { attempt }: Context) {
      if (attempt === 1) throw new RpcError("unavailable", "Not yet");
      return text;
    },
  });
  const full = createServer({ ...quiet, maxConcurrentCalls: 1, maxQueueWaitMs: 120_000 }).handle(Queue, {
    wait: (text, { signal }) => new Promise((resolve) => signal.addEventListener("abort", () => resolve(text))),
  });
  const failing = client(await listening(bad));
  const retrying = client(await listening(flaky));
  const queueing = client(await listening(full));
  const away = client(`127.0.0.1:${await freePort()}`);
  const patient = { timeoutMs: 120_000, waitForReady: true, signal: isOver.signal };
  const ignore = (): undefined => undefined;
  for (let count = 0; count < 5; count++) void queueing.call(Queue.methods.wait, "", patient).catch(ignore);
  void away.call(Shop.methods.price, "", patient).catch(ignore);
  const long = { timeoutMs: 120_000 };
  return async () => {
    await assert.rejects(failing.call(Shop.methods.price, "", long), { code: "internal" });
    await retrying.call(Shop.methods.price, "", long);
    await assert.rejects(away.call(Shop.methods.price, "", long), { code: "unavailable" });
    await until(() => full.stats().queued > 0, { ...polling, what: "calls are queued" });
    await blockEventLoop();
    await until(() => away.stats().endpoints.some(({ state }) => state === "transient_failure"), {
      ...polling,
      what: "the absent server is avoided",
    });
  };
}

/** Blocks between two samples of the event loop delay, which are 20 ms apart. */
async function blockEventLoop(): Promise<void> {
  await pause(50);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000);
  await pause(50);
}
