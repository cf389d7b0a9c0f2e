import type { GossipEvent } from "./core.ts";
import { type SimNode, World, type WorldOptions } from "./world.ts";

/** An event, and who told it. */
export interface Seen {
  readonly node: string;
  readonly address: string;
  readonly event: GossipEvent;
  readonly nowMs: number;
}

/** Members that know each other, and their events from now on. */
export function cluster(
  n: number,
  options: Partial<WorldOptions> = {},
): { world: World; members: SimNode[]; seen: Seen[] } {
  const seen: Seen[] = [];
  const world = new World({
    seed: 1,
    ...options,
    onEvent: (node, event, nowMs) => seen.push({ node: node.id, address: node.address, event, nowMs }),
  });
  const members = world.bootstrap(n);
  seen.length = 0;
  return { world, members, seen };
}

/** The addresses of the first three. */
export function seedsOf(members: readonly SimNode[]): string[] {
  return members.slice(0, 3).map(({ address }) => address);
}
