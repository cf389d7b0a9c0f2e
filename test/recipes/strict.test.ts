// The rules and waivers of SECURITY.md, and the refusal of docs/deploying.md, as printed.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { createServer } from "pipit";
import { createTransport, fakeClock, seededRandom, simulatedNetwork } from "pipit/testing";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock } from "../../tooling/manual.ts";
import type { Untyped } from "./support.ts";

/** A port beyond loopback. Its machine is simulated, but claims to be real, so that the rules apply. */
function exposedPort() {
  const network = simulatedNetwork({ clock: fakeClock(), random: seededRandom(1) });
  const machine = Object.assign(network.host("server"), { isInProcess: false });
  return { host: "0.0.0.0", port: 50051, transport: createTransport(machine) };
}

/** The first column of the table in a section of SECURITY.md. */
function namesIn(heading: string): (string | undefined)[] {
  const sections = readFileSync(new URL("../../SECURITY.md", import.meta.url), "utf8").split(/\n#+ /);
  const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? "";
  return Array.from(section.matchAll(/^\| `([\w-]+)`/gm), ([, name]) => name);
}

test("the page describes each rule that has a waiver", () => {
  const rules = new Set([...namesIn("Rules of the setup"), "once-key"]);
  assert.deepEqual(rules, new Set(namesIn("Waive a rule")));
});

test("the page describes every waiver that `except` accepts, and no other", () => {
  const message = new RegExp(`some of ${namesIn("Waive a rule").join(", ")}, got`);
  assert.throws(() => createServer({ strict: { except: ["unknown" as never] } }), { message });
});

test("an exposed server without authentication and TLS is refused with the text that the guide shows", async () => {
  const refusal = await createServer().listen(exposedPort()).catch(String);
  const withoutFixes = (refusal as string).replaceAll(/(?:\n {4}.*)+/g, " …").replace(/\nTo waive.*/, "");
  assert.deepEqual(withoutFixes.split(/\s+/), codeBlock("docs/deploying.md", "violates").trim().split(/\s+/));
});

test("the server of SECURITY.md in a service mesh opens its port", async () => {
  const code = codeBlock("SECURITY.md", "except");
  const { server } = await importCode<Untyped>(code, { given: { createServer }, exports: ["server"] });
  await server.listen(exposedPort());
  await server.close({ graceMs: 0 });
});
