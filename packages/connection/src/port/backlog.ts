import type { Clock } from "@pipit/core";

/** The most connections that a closing port still accepts: about the length of Node's listen backlog. */
const maxBacklog = 512;

/**
 * Resolves once no connection waits to be accepted. Closing the port would reset each such connection, and an HTTP/1.1
 * client could not tell from the reset that its request did not run. Node accepts one connection per event loop turn.
 *
 * @param acceptCount returns how many connections the port has accepted
 */
export async function awaitEmptyBacklog(clock: Clock, acceptCount: () => number): Promise<void> {
  for (let turns = 0, quietTurns = 0; quietTurns < 2 && turns < maxBacklog; turns++) {
    const before = acceptCount();
    await new Promise<void>((resolve) => clock.after(0, resolve));
    quietTurns = acceptCount() === before ? quietTurns + 1 : 0;
  }
}
