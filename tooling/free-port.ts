// Ports for programs that must be told theirs before they start. A port from `listen(0)` will not do: once it is
// closed, the kernel may give it out again. These lie below the ephemeral range, where the kernel gives out none.
import { randomInt } from "node:crypto";
import { createServer, type Server } from "node:net";

const firstPort = 21_000;
const portCount = 4_000;
/** A process reserves a port by listening this far above it, until it exits. */
const reservationOffset = 6_000;

/** A free TCP port on loopback, which no other call returns, in any process, while this process runs. */
export async function freePort(): Promise<number> {
  for (let tries = 0; tries < 100; tries++) {
    const port = firstPort + randomInt(portCount);
    if (await reservePort(port)) return port;
  }
  throw new Error("Found no free port");
}

/** Reserves a port up to 1,000 above one from {@link freePort}. Returns false if it is reserved or in use. */
export async function reservePort(port: number): Promise<boolean> {
  const reservation = await tryListen(port + reservationOffset);
  if (reservation === undefined) return false;
  reservation.unref();
  const probe = await tryListen(port);
  await new Promise((resolve) => (probe ?? reservation).close(resolve));
  return probe !== undefined;
}

function tryListen(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.on("error", () => resolve(undefined)).listen(port, "127.0.0.1", () => resolve(server));
  });
}
