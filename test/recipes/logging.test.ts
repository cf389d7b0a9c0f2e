// The examples of docs/logging.md, as printed. Its request ids are tested in peers/recipes/extended/request-ids.test.ts.
// Runs in its own process: it observes every call of the process, and replaces `console.log`.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { stripVTControlCharacters } from "node:util";
import { createServer, observeProcess, type Observer, service, tcp, unary } from "pipit";
import { http } from "pipit/http";
import * as z from "zod";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../tooling/manual.ts";
import { withoutVariableParts } from "../../tooling/tutorial.ts";
import { deferred, failure } from "../../packages/conformance/test/support/outcome.ts";
import { connect } from "./support.ts";

/** Runs a block whose observer is removed when the test ends. Returns the lines that are printed until then. */
async function run(t: TestContext, block: string): Promise<string[]> {
  const lines: string[] = [];
  t.mock.method(console, "log", (line: string) => lines.push(stripVTControlCharacters(line)));
  const observeDuringTest = (observer: Observer): void => t.after(observeProcess(observer));
  await importCode(replaced(block, "observeProcess(", "observeDuringTest("), { given: { observeDuringTest } });
  return lines;
}

test("the first example prints the lines that the page shows", async (t) => {
  const lines = await run(t, codeBlock("docs/logging.md", "// try.ts"));
  const shown = codeBlock("docs/logging.md", "<- example.Shop/buy");
  assert.equal(withoutVariableParts(`${lines.join("\n")}\n`), withoutVariableParts(shown));
});

const methods = { buy: unary(z.string().min(1), z.string()) };
const Shop = service("example.Shop", methods);
const NewerShop = service("example.Shop", { ...methods, sell: methods.buy });

for (const [name, transport] of Object.entries({ tcp, http })) {
  test(`the access log has unauthenticated, invalid, shed and unknown calls [${name}]`, async (t) => {
    const lines = await run(t, codeBlock("docs/logging.md", "unknownMethod"));
    const [started, finish] = [deferred(), deferred<string>()];
    let intercepted = 0;
    const server = createServer({
      identify: ({ metadata }) => metadata.text("user"),
      maxConcurrentCalls: 1,
      maxQueuedCalls: 0,
      overloadProtection: false,
    }).handle(Shop, { buy: () => (started.resolve(), finish.promise) });
    t.after(() => server.close({ graceMs: 0 }));
    server.use((request, next) => (intercepted++, next(request)));
    const { port } = await server.listen({ host: "127.0.0.1", transport: transport() });
    const shop = connect(t, `127.0.0.1:${port}`, { transport: transport(), retries: false }).service(NewerShop);
    const asAda = { metadata: { user: "ada" } };

    await failure(shop.buy("tea"));
    await failure(shop.buy("", asAda));
    await failure(shop.sell("tea", asAda));
    const running = shop.buy("tea", asAda);
    await started.promise;
    await failure(shop.buy("tea", asAda));
    finish.resolve("sold");
    await running;

    const entries = lines.map((line) => JSON.parse(line) as { code?: string; message?: string });
    assert.deepEqual(
      entries.map(({ code }) => code),
      ["unauthenticated", "invalid_argument", undefined, "resource_exhausted", "ok"],
    );
    assert.match(entries[2]?.message ?? "", /sell/);
    assert.equal(intercepted, 1);
    const withoutNumbers = (line = ""): string => line.trim().replaceAll(/:\d+/g, ":N");
    assert.equal(withoutNumbers(lines.at(-1)), withoutNumbers(codeBlock("docs/logging.md", '{"peer"')));
  });
}
