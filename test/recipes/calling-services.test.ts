// Runs the manual's recipes for optional calls, shared work and fan-out.
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { pathToFileURL } from "node:url";
import { RpcError } from "pipit";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../tooling/manual.ts";
import { root } from "../../tooling/repository.ts";
import { wholeProgram } from "./whole-program.ts";

/** The recipes are loaded at run time, so their types are missing. */
// oxlint-disable-next-line typescript/no-explicit-any
type Untyped = any;

interface HeldCall {
  readonly signal: AbortSignal;
  readonly answer: (reply: string) => void;
  readonly fail: (error: Error) => void;
}

/** A dependency's handler, whose calls wait until the test ends them. */
class Dependency {
  readonly calls: HeldCall[] = [];
  readonly #events = new EventEmitter();

  readonly handler = (_request: unknown, { signal }: { signal: AbortSignal }) =>
    new Promise<string>((answer, fail) => {
      signal.addEventListener("abort", () => fail(signal.reason));
      this.calls.push({ signal, answer, fail });
      this.#events.emit("call");
    });

  /** Waits for the call with this number, counted from 1. */
  async call(number: number): Promise<HeldCall> {
    while (this.calls.length < number) await once(this.#events, "call");
    return this.calls[number - 1] as HeldCall;
  }
}

/** Longer than any test, so that no deadline decides a result. */
const timeoutMs = 600_000;
const codeOf = (error: Untyped) => error.code;

/** Replaces the dependency's handler in a recipe. */
const heldHandler = "(...args) => hooks.handler(...args)";

/** Imports a recipe, and closes its `ends` after the test. Its `heldHandler` is that of the returned `dependency`. */
async function load(t: TestContext, code: string): Promise<Untyped> {
  const folder = mkdtempSync(join(tmpdir(), "pipit-calling-"));
  t.after(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(join(root, "node_modules/pipit"), join(folder, "node_modules/pipit"), "junction");
  const withLongTimeouts = replaced(code, /createClient\(\{/g, `$& defaults: { timeoutMs: ${timeoutMs} },`);
  // The servers would log the failures that the tests provoke.
  const withOptions = withLongTimeouts.replaceAll("createServer()", "createServer({})");
  const quiet = replaced(withOptions, /createServer\(\{/g, "$& onError() {},");
  writeFileSync(join(folder, "recipe.mts"), `export const hooks = {};\n${quiet}`);
  const recipe = await import(pathToFileURL(join(folder, "recipe.mts")).href);
  for (const end of recipe.ends) t.after(() => end.close({ graceMs: 0 }));
  const dependency = new Dependency();
  recipe.hooks.handler = dependency.handler;
  return { ...recipe, dependency };
}

/** Records the signal of each call that reaches a server's handler. */
function observe(server: Untyped) {
  const [signals, events] = [[] as AbortSignal[], new EventEmitter()];
  server.use((request: Untyped, next: Untyped) => {
    const reply = next(request);
    signals.push(request.signal);
    events.emit("call");
    return reply;
  });
  return async (number: number) => {
    while (signals.length < number) await once(events, "call");
    return signals[number - 1] as AbortSignal;
  };
}

async function aborted(signal: AbortSignal) {
  if (!signal.aborted) await once(signal, "abort");
}

test("a page appears although its optional call hangs", async () => {
  const program = wholeProgram("optional-call.ts", codeBlock("docs/calling-services.md", "no ad"));
  const lines: string[] = [];
  await importCode(program, { given: { console: { log: (line: string) => lines.push(line) } } });
  assert.deepEqual(lines, ["Hello, Ada (no ad)"]);
});

const sharedCall = wholeProgram("shared-call.ts", codeBlock("docs/calling-services.md", "function currentRate"));
/** The change that the manual describes in words. */
const sharedCache = replaced(
  sharedCall,
  /\.finally\([^;]*/,
  ".catch((error) => { loading = undefined; throw error; })",
);

/** Returns `ask`, which calls the program's server, and the `reply` that the dependency's "1.08" becomes. */
async function startSharedWork(t: TestContext, program: string) {
  const code = replaced(program, '() => setTimeout(300, "1.08")', heldHandler);
  const exported = "export const ends = [client, server, rates, rateServer]; export { price, server };";
  const { price, server, dependency } = await load(t, replaced(code, /const impatient[^]*/, exported));
  return { server, dependency, reply: "tea at 1.08", ask: (options = {}) => price("tea", { timeoutMs, ...options }) };
}

for (const [name, program] of Object.entries({ "a shared call": sharedCall, "a shared cache": sharedCache })) {
  test(`${name} still answers the second user after the first has cancelled`, async (t) => {
    const { server, dependency, reply, ask } = await startSharedWork(t, program);
    const arrival = observe(server);
    const ada = new AbortController();
    const first = ask({ signal: ada.signal }).catch(codeOf);
    const shared = await dependency.call(1);
    const second = ask();
    await arrival(2);
    ada.abort();
    await aborted(await arrival(1));
    shared.answer("1.08");
    assert.deepEqual([await first, await second, dependency.calls.length], ["cancelled", reply, 1]);
  });

  test(`${name} fails for all who wait, and starts again for the next user`, async (t) => {
    const { server, dependency, reply, ask } = await startSharedWork(t, program);
    const arrival = observe(server);
    const waiting = [ask().catch(codeOf), ask().catch(codeOf)];
    await arrival(2);
    (await dependency.call(1)).fail(new RpcError("not_found", "No such rate"));
    assert.deepEqual(await Promise.all(waiting), ["internal", "internal"]);
    const next = ask();
    (await dependency.call(2)).answer("1.08");
    assert.equal(await next, reply);
  });
}

const [pagesAtOnce, callsPerPage] = [8, 4];

async function startFanOut(t: TestContext) {
  let code = wholeProgram("fan-out.ts", codeBlock("docs/load-shedding.md", "maxConcurrentCalls: 8"));
  code = replaced(code, "(item) => setTimeout(200, item)", heldHandler);
  const exported =
    "export const ends = [client, server, catalog, catalogServer]; export const { show } = client.service(Page);";
  const { show, dependency } = await load(t, replaced(code, /const pages = [^]*/, exported));
  return {
    dependency: dependency as Dependency,
    show: (options = {}): Promise<string> => show("Ada", { timeoutMs, ...options }).catch(codeOf),
  };
}

test("a limit at the fan-out rejects whole pages, before they call the dependency", async (t) => {
  const { show, dependency } = await startFanOut(t);
  const admitted = Array.from({ length: pagesAtOnce }, () => show());
  await dependency.call(pagesAtOnce * callsPerPage);
  const excess = await Promise.all(Array.from({ length: 12 }, () => show()));
  assert.deepEqual(new Set(excess), new Set(["resource_exhausted"]));
  for (const call of dependency.calls) call.answer("item");
  assert.deepEqual(new Set(await Promise.all(admitted)), new Set(["a whole page"]));
  assert.equal(dependency.calls.length, pagesAtOnce * callsPerPage);
});

test("a page that is cancelled or fails ends its other calls, and frees its concurrency slot", async (t) => {
  const { show, dependency } = await startFanOut(t);
  // More rounds than slots, so that a slot which stayed taken would get a page rejected.
  for (let round = 0; round < 2 * (pagesAtOnce + 1); round++) {
    const user = new AbortController();
    const page = show({ signal: user.signal });
    const last = await Promise.race([
      dependency.call((round + 1) * callsPerPage),
      page.then((result) => assert.fail(`The page ended early: ${result}`)),
    ]);
    const isCancelled = round % 2 === 0;
    if (isCancelled) user.abort();
    else last.fail(new RpcError("not_found", "No such item"));
    assert.equal(await page, isCancelled ? "cancelled" : "internal");
    await Promise.all(dependency.calls.slice(-callsPerPage, -1).map(({ signal }) => aborted(signal)));
    assert.equal(dependency.calls.at(-2)?.signal.reason.code, "cancelled");
  }
});
