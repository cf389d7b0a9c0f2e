import type { Random } from "@pipit/core";
import { shuffle } from "../support/shuffle.ts";

/** The servers of a cluster in an order of this process's own, so that not all begin with the first, nor go to the same one when it fails. */
export function inRandomOrder<T>(servers: readonly T[], random: Random): readonly T[] {
  const order = [...servers];
  shuffle(order, (n) => random.u32() % n);
  return order;
}
