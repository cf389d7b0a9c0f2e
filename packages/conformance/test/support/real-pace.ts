import { setTimeout as sleep } from "node:timers/promises";
import type { World } from "./world.ts";

// zlib's threads work in real time. `world.run` and `world.until` would let a call's deadline pass in virtual time meanwhile.

/** Like `world.until`, but virtual time passes no faster than real time. */
export async function untilAtRealPace(world: World, condition: () => boolean): Promise<void> {
  for (let ms = 0; ms < 60_000 && !condition(); ms++) await sleep(1).then(() => world.pass(1));
}

/** Like `world.run`, but virtual time passes no faster than real time. */
export async function runAtRealPace<T>(world: World, promise: Promise<T>): Promise<T> {
  let isSettled = false;
  void Promise.allSettled([promise]).then(() => (isSettled = true));
  await untilAtRealPace(world, () => isSettled);
  return world.run(promise);
}
