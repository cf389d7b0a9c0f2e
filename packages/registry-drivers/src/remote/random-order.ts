import type { Random } from "@pipit/core";
import { shuffle } from "@pipit/registry/internal";

/** Shuffles the server list, so that processes spread over the cluster initially and on failover. */
export function inRandomOrder<T>(servers: readonly T[], random: Random): readonly T[] {
  const order = [...servers];
  shuffle(order, (n) => random.u32() % n);
  return order;
}
