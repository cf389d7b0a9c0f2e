import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { test, type TestContext } from "node:test";
import { freePort } from "../../../tooling/free-port.ts";
import { codeBlock, replaced } from "../../../tooling/manual.ts";
import { root } from "../../../tooling/repository.ts";

/* A service as our guide sets it up, with the SDK's automatic instrumentation. It is a program of its own, since that must begin before all else. */

const page = "docs/telemetry.md";
const setups = {
  default: codeBlock(page, "// instrumentation.mjs"),
  "reduced overhead": codeBlock(page, "callDurations()"),
};

/** Takes a request by HTTP, calls itself by Pipit, and from there by HTTP again. Each of them writes to the log. */
const program = `
import { createServer as createHttpServer } from "node:http";
import { createClient, createServer, service, string, unary } from "pipit";
import pino from "pino";

const log = pino();
const Shop = service("shop.Shop", { price: unary(string, string) });
const server = createServer().handle(Shop, {
  async price(product) {
    log.info("price");
    return (await fetch(\`http://127.0.0.1:\${http.address().port}/stock\`)).text();
  },
});
const client = createClient({ target: \`127.0.0.1:\${(await server.listen()).port}\` });
const http = createHttpServer(async (request, response) => {
  log.info(request.url);
  response.end(request.url === "/stock" ? "3" : await client.service(Shop).price("tea"));
});
http.listen(0, "127.0.0.1", () => process.send(http.address().port));
// Lets the process end by itself.
process.once("disconnect", async () => {
  http.close();
  http.closeAllConnections();
  await client.close();
  await server.close();
});
`;

/** As OTLP has it in JSON. */
interface SentSpan {
  readonly name: string;
  readonly kind: number;
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
}

for (const [name, setup] of Object.entries(setups)) {
  test(`each of two concurrent requests has its own trace, from HTTP through a call to HTTP, and in its log lines [${name}]`, async (t) => {
    const service = await startService(t, setup);
    assert.deepEqual(await Promise.all([service.request(), service.request()]), ["3", "3"]);
    const { spans, lines } = await service.stop();

    const roots = spans.filter((span) => span.name === "GET" && span.parentSpanId === undefined);
    assert.equal(new Set(roots.map(({ traceId }) => traceId)).size, 2);
    for (const first of roots) {
      assert.deepEqual(
        pathFrom(first, spans).map((span) => `${["", "", "server", "client"][span.kind]} ${span.name}`),
        ["server GET", "client shop.Shop/price", "server shop.Shop/price", "client GET", "server GET"],
      );
      assert.deepEqual(
        lines.filter((line) => line["trace_id"] === first.traceId).map((line) => line["msg"]),
        ["/", "price", "/stock"],
      );
    }
  });

  test(`the durations of calls are exported before the process ends [${name}]`, async (t) => {
    const service = await startService(t, setup);
    await service.request();
    const { metrics } = await service.stop();
    assert.match(metrics, /rpc\.client\.call\.duration/);
    assert.match(metrics, /rpc\.server\.call\.duration/);
  });
}

test("the setup for Prometheus serves the durations of calls", async (t) => {
  const port = await freePort();
  const setup = replaced(codeBlock(page, "new PrometheusExporter"), "9464", `${port}, host: "127.0.0.1"`);
  const service = await startService(t, setup);
  await service.request();
  const scraped = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  assert.match(scraped, /^rpc_server_call_duration\w*_count\{.*shop\.Shop\/price.*\} 1$/m);
});

function pathFrom(span: SentSpan, spans: readonly SentSpan[]): SentSpan[] {
  const child = spans.find(({ name, parentSpanId }) => parentSpanId === span.spanId && /^(GET|shop)/.test(name));
  return child === undefined ? [span] : [span, ...pathFrom(child, spans)];
}

/** Starts the program after a setup of the guide, with a mock of an OTLP collector. */
async function startService(t: TestContext, setup: string) {
  const received = { spans: [] as SentSpan[], metrics: "" };
  const take = async (request: IncomingMessage): Promise<void> => {
    const body = await text(request);
    // JSON or Protobuf: both have the metrics' names as text.
    if (request.url === "/v1/metrics") received.metrics += body;
    if (request.url !== "/v1/traces") return;
    const { resourceSpans } = JSON.parse(body) as { resourceSpans: { scopeSpans: { spans: SentSpan[] }[] }[] };
    received.spans.push(...resourceSpans.flatMap((each) => each.scopeSpans.flatMap((scope) => scope.spans)));
  };
  const collector = createServer((request, response) => void take(request).then(() => response.end()));
  await once(collector.listen(0, "127.0.0.1"), "listening");
  t.after(() => collector.close());

  const flags = ["--conditions=pipit-source", "--throw-deprecation", "--import", "./instrumentation.mjs"];
  const child = spawn(process.execPath, [...flags, "service.mjs"], {
    cwd: projectWith(t, setup),
    stdio: ["ignore", "pipe", "inherit", "ipc"],
    env: {
      ...process.env,
      OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${(collector.address() as AddressInfo).port}`,
      OTEL_EXPORTER_OTLP_PROTOCOL: "http/json",
      // The other detectors ask the metadata services of cloud providers.
      OTEL_NODE_RESOURCE_DETECTORS: "env",
    },
  });
  t.after(() => child.kill());
  const output = text(child.stdout as Readable);
  const exited = once(child, "exit");
  const [port] = (await Promise.race([
    once(child, "message"),
    exited.then(() => assert.fail("The service has exited at its start")),
  ])) as [number];
  return {
    request: async () => (await fetch(`http://127.0.0.1:${port}/`)).text(),
    async stop() {
      child.disconnect();
      assert.deepEqual(await exited, [0, null]);
      const lines = (await output).trim().split("\n");
      return { ...received, lines: lines.map((line) => JSON.parse(line) as Record<string, unknown>) };
    },
  };
}

function projectWith(t: TestContext, setup: string): string {
  const folder = mkdtempSync(join(tmpdir(), "pipit-instrumented-"));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(join(folder, "instrumentation.mjs"), setup);
  writeFileSync(join(folder, "service.mjs"), program);
  mkdirSync(join(folder, "node_modules"));
  const link = (from: string, name: string): void => symlinkSync(join(from, name), join(folder, "node_modules", name));
  for (const name of ["@opentelemetry", "import-in-the-middle", "pino"])
    link(process.env["INSTRUMENTED"] as string, name);
  for (const name of ["@pipit", "pipit"]) link(join(root, "node_modules"), name);
  return folder;
}
