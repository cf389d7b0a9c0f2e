import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient, createServer } from "pipit";
import { isWindows } from "../../../tooling/platform.ts";
import { run } from "../../../tooling/run.ts";
import { bundled } from "../../../packages/conformance/test/support/bundle.ts";
import { Echo, host, type Protocol, protocols, timeoutMs, transports } from "./protocols.ts";

/* Limits that a process rarely reaches: the end of a counter, the longest timer, and the last file descriptor. */

const counters = await bundled(new URL("counters-program.ts", import.meta.url));
const descriptors = await bundled(new URL("descriptors-program.ts", import.meta.url));
after(() => Promise.all([counters, descriptors].map((program) => program[Symbol.asyncDispose]())));

async function printedBy(command: string, args: readonly string[]): Promise<unknown> {
  const { ok, output } = await run(command, args, { timeoutMs: 3 * timeoutMs });
  assert.ok(ok, output);
  return JSON.parse(output);
}

/** Sets the initial value of a private field in the bundle, since billions of calls would take hours. */
function startCounterAt(className: string, field: string, value: string): void {
  const initializer = new RegExp(`^(var ${className} = class .*\\n(?: .*\\n)*?  ${field} = )\\d+;`, "m");
  const code = readFileSync(counters.path, "utf8");
  assert.ok(initializer.test(code), `${className} has no counter ${field}`);
  writeFileSync(counters.path, code.replace(initializer, `$1${value};`));
}

// Each connection reaches the edge at its 25th call, while other calls are open.
startCounterAt("Http2ClientSession", "#nextId", "lastUsedId - 2 * 24");
startCounterAt("UnaryClientConnection", "#lastId", "2 ** 31 - 25");
startCounterAt("UdpConnection", "#unarySequence", "2 ** 32 - 25");
startCounterAt("UdpConnection", "#onewaySequence", "2 ** 32 - 25");

for (const [edge, protocol, kind, reconnects] of [
  ["stream ids run out", "gRPC", "unary", true],
  ["stream ids run out", "Triple", "unary", true],
  ["sequence ids wrap", "binary Thrift", "unary", false],
  ["sequence ids wrap", "compact Thrift", "unary", false],
  ["sequence numbers pass 2^32", "UDP", "unary", false],
  ["sequence numbers pass 2^32", "UDP", "oneway", false],
] as const) {
  test(`each ${kind} call runs once while ${edge} [${protocol}]`, async () => {
    const results = Array.from({ length: 60 }, (_, i) => String(i));
    assert.deepEqual(await printedBy("node", [counters.path, protocol, kind]), { results, runs: 60, reconnects });
  });
}

const dayMs = 86_400_000;

/** Makes a call, and returns the time that its handler had left, in whole days. */
async function daysLeftAtServer(protocol: Protocol, callTimeoutMs: number): Promise<number> {
  await using server = createServer({ overloadProtection: false }).handle(Echo, {
    async echo(_, { remainingMs, signal }) {
      // Node runs a timer of over 2^31 - 1 ms after 1 ms, and so before this timer.
      await sleep(20, undefined, { signal });
      return { text: String(Math.round(remainingMs() / dayMs)) };
    },
  });
  const { port } = await server.listen({ host, transport: transports[protocol]() });
  await using client = createClient({ target: `${host}:${port}`, transport: transports[protocol]() });
  return Number((await client.service(Echo).echo({ text: "" }, { timeoutMs: callTimeoutMs })).text);
}

/** Thrift carries no deadline at all. */
const withoutLongDeadlines: readonly Protocol[] = ["binary Thrift", "compact Thrift", "dubbo://"];

for (const protocol of protocols) {
  test(`a timeout of 30 days overflows no timer and no field [${protocol}]`, async (t) => {
    const warnings = t.mock.method(process, "emitWarning");
    assert.equal(await daysLeftAtServer(protocol, 30 * dayMs), withoutLongDeadlines.includes(protocol) ? Infinity : 30);
    assert.equal(warnings.mock.callCount(), 0);
  });
}

test("a dubbo:// server sees a deadline of nine digits, and none of ten", async () => {
  assert.equal(await daysLeftAtServer("dubbo://", 999_999_000), 12);
  assert.equal(await daysLeftAtServer("dubbo://", 1_001_000_000), Infinity);
});

const skip = isWindows && "Windows has no ulimit";

function withFewDescriptors(subject: Protocol | "dns"): Promise<unknown> {
  return printedBy("sh", ["-c", 'ulimit -n 128 && exec "$@"', "sh", process.execPath, descriptors.path, subject]);
}

// The other protocols open their sockets as the native protocol does.
for (const protocol of ["native", "gRPC", "HTTP", "UDP"] as const) {
  test(`EMFILE fails a call as not handled, and the client recovers [${protocol}]`, { skip }, async () => {
    const during = { code: "unavailable", handled: "no", namesCause: true };
    assert.deepEqual(await withFewDescriptors(protocol), { during, after: "ok" });
  });
}

test("dnsRegistry uses its search domains after EMFILE", { skip }, async () => {
  assert.deepEqual(await withFewDescriptors("dns"), { during: "lookupFailed", after: [`${host}:50051`] });
});
