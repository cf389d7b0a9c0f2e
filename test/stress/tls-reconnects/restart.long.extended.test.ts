// Slow handshakes stand in for a large fleet. The server sleeps through them, so they are too slow on any machine.
import assert from "node:assert/strict";
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient, type PipitClient, tcp } from "pipit";
import { freePort } from "../../../tooling/free-port.ts";
import { credentialsOf, Station } from "./station.ts";

const fleetSize = 60;
/** The whole fleet needs three times the default connect timeout of 3 s. */
const handshakeMs = 150;
/** The test gives up by this count instead of by a clock. */
const maxHandshakes = 10 * fleetSize;
const callIntervalMs = 250;

async function startServer(t: TestContext, port: number, delayMs: number): Promise<ChildProcess> {
  const execArgv = ["--conditions=pipit-source", "--import", "tsx"];
  const server = fork(new URL("programs/slow-server.ts", import.meta.url), [String(port), String(delayMs)], {
    execArgv,
  });
  t.after(() => server.kill("SIGKILL"));
  const [message] = (await Promise.race([once(server, "message"), once(server, "exit")])) as unknown[];
  assert.equal(message, "listening");
  return server;
}

/** Lets each client call until it gets a reply, or until `signal` aborts. Returns how many got one. */
async function countServed(fleet: readonly PipitClient[], signal: AbortSignal): Promise<number> {
  const results = fleet.map(async (client, device) => {
    while (!signal.aborted) {
      const [call] = await Promise.allSettled([client.service(Station).report(device)]);
      if (call.status === "fulfilled") return true;
      await sleep(callIntervalMs);
    }
    return false;
  });
  return (await Promise.all(results)).filter(Boolean).length;
}

test("all clients return to a restarted mTLS server that cannot greet them within their connect timeout", async (t) => {
  const port = await freePort();
  const crashing = await startServer(t, port, 0);
  const fleet = Array.from({ length: fleetSize }, () =>
    createClient({ target: `127.0.0.1:${port}`, transport: tcp({ tls: credentialsOf("client") }) }),
  );
  t.after(() => Promise.all(fleet.map((client) => client.close())));
  assert.equal(await countServed(fleet, t.signal), fleetSize);

  crashing.kill("SIGKILL");
  await once(crashing, "exit");
  const hopeless = new AbortController();
  const returning = countServed(fleet, AbortSignal.any([hopeless.signal, t.signal]));
  const restarted = await startServer(t, port, handshakeMs);
  let handshakes = 0;
  restarted.on("message", () => {
    if (++handshakes === maxHandshakes) hopeless.abort();
  });

  const returned = await returning;
  t.diagnostic(`${returned} of ${fleetSize} clients have returned after ${handshakes} handshakes`);
  assert.equal(returned, fleetSize);
  assert.ok(handshakes >= fleetSize, "Each handshake was slowed down");
});
