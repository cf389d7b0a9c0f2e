// Runs in its own process: it loads Pipit as if on Cloudflare Workers.
import assert from "node:assert/strict";
import { test } from "node:test";
import { ListeningTransport } from "./support/listening-transport.ts";

const { v8 } = process.versions;
Object.defineProperty(globalThis, "navigator", { value: { userAgent: "Cloudflare-Workers" } });
Object.defineProperty(process.versions, "v8", { value: "" });
const { service, unary } = await import("@pipit/core");
const { virtualClock } = await import("@pipit/simulation");
const { createServer } = await import("../src/index.ts");
Object.defineProperty(process.versions, "v8", { value: v8 });

test("on Cloudflare Workers, a call extends its request only until its handler has ended", async (t) => {
  const Jobs = service("server.Jobs", { run: unary<string, string>() });
  const clock = virtualClock();
  const transport = new ListeningTransport();
  const server = createServer({ clock }).handle(Jobs, {
    run: () => new Promise<string>((resolve) => clock.after(10, () => resolve("done"))),
  });
  await server.listen({ transport });
  t.after(() => clock.runUntil(server.close({ graceMs: 0 })));
  let extended = 0;
  const workers = { waitUntil: (done: Promise<void>) => (extended++, void done.then(() => extended--)) };
  const getBuiltin = process.getBuiltinModule.bind(process);
  t.mock.method(process, "getBuiltinModule", (id: string) => (id === "cloudflare:workers" ? workers : getBuiltin(id)));

  const call = transport.call(Jobs.methods.run, "");
  assert.equal(extended, 1);
  await clock.advance(20);
  assert.deepEqual([call.replied, extended], ["done", 0]);
});
