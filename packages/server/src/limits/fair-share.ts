/*
 * Shares a limited resource among holders that are unknown in advance and cannot be preempted. It uses a dynamic
 * threshold (Choudhury and Hahne, "Dynamic queue length thresholds for shared-memory packet switches", 1998): the more
 * is free, the more each holder may have. This needs one comparison and no list of holders:
 *
 * - freed units go first to the holders with the fewest, until all have the same (max-min fairness);
 * - a single holder gets 94 %, or everything if the total is 16 or less;
 * - k greedy holders get equal shares, and leave about one part in 16 √k free for a newcomer;
 * - a holder with nothing gets a unit as long as any is free.
 *
 * The paper's threshold is proportional to the free amount. Here it is proportional to its square, so that successive
 * holders leave more to later ones: of 8,192 the first gets 7,696, then 385, 66, 20, 9, 4, and only the 16th nothing.
 * The fourth power would serve 79 holders, but is too coarse for small totals: four that share 200 would hold 36 to 53.
 */

/** Tunes fair sharing: no consumer is limited while at least 1/16 of a resource is free. Larger values reserve less. */
const freeParts = 16;

/**
 * Whether a consumer may take `size` more units of a shared resource without exceeding its fair share. The consumer
 * already has `held` units, and `free` of the resource's `total` are unused.
 */
export function mayTake(held: number, free: number, total: number, size: number = 1): boolean {
  return size <= free && (held === 0 || (held + size) * total <= (freeParts * free) ** 2);
}
