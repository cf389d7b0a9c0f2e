// The example of docs/strict.md, and the refusal and the waiver of docs/deploying.md, as printed.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { inspect } from "node:util";
import { createServer } from "pipit";
import { createTransport, fakeClock, seededRandom, simulatedNetwork } from "pipit/testing";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../tooling/manual.ts";
import type { Untyped } from "./support.ts";

/** A port beyond loopback, on a simulated machine. */
function exposedPort() {
  const network = simulatedNetwork({ clock: fakeClock(), random: seededRandom(1) });
  return { host: "0.0.0.0", port: 50051, transport: createTransport(network.host("server")) };
}

async function outputOf(code: string): Promise<string> {
  let output = "";
  await importCode(code, { given: { console: { log: (value: unknown) => (output += inspect(value)) } } });
  return output;
}

test("the page describes every rule that `except` accepts, and no other", () => {
  const page = readFileSync(new URL("../../docs/strict.md", import.meta.url), "utf8");
  const [reference = ""] = page.split("\n## Waive a rule\n");
  const names = Array.from(reference.matchAll(/^(?:\||###) `([\w-]+)`/gm), ([, name]) => name);
  const message = new RegExp(`some of ${names.join(", ")}, got`);
  assert.throws(() => createServer({ strict: { except: ["unknown" as never] } }), { message });
});

test("the server that turns the rules on one at a time keeps the email, because of the rule that it has", async () => {
  const code = codeBlock("docs/strict.md", "Not turned on yet");
  assert.ok(code.includes(`\n// ${await outputOf(code)}\n`));
  assert.doesNotMatch(await outputOf(replaced(code, "except: [", '$&"undefined-properties",')), /ada@example/);
});

test("an exposed server without authentication and TLS is refused with the text that the guide shows", async () => {
  const refusal = await createServer().listen(exposedPort()).catch(String);
  const withoutFixes = (refusal as string).replaceAll(/(?:\n {4}.*)+/g, " …").replace(/\nTo waive.*/, "");
  assert.deepEqual(withoutFixes.split(/\s+/), codeBlock("docs/deploying.md", "violates").trim().split(/\s+/));
});

test("the guide's server behind a load balancer opens its port", async () => {
  const given = { createServer, identify: () => "ada" };
  const { server } = await importCode<Untyped>(codeBlock("docs/deploying.md", "except"), {
    given,
    exports: ["server"],
  });
  await server.listen(exposedPort());
  await server.close({ graceMs: 0 });
});
