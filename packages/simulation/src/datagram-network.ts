import type { Random } from "@pipit/core";

/** How the network treats datagrams. Probabilities are in [0, 1]. */
export interface DatagramConditions {
  /** Shortest latency. */
  readonly minLatencyMs: number;
  /** Longest latency. Latencies are uniform between the two, so packets sent shortly after each other may arrive in another order. */
  readonly maxLatencyMs: number;
  /** Share of datagrams lost. */
  readonly loss: number;
  /** Share of datagrams delivered twice. */
  readonly duplication: number;
  /** Share of datagrams that take `reorderingMs` longer, so that later ones arrive before them. */
  readonly reordering: number;
  readonly reorderingMs: number;
}

/** A healthy local network: 1 to 4 ms, no loss. */
export const quietNetwork: DatagramConditions = {
  minLatencyMs: 1,
  maxLatencyMs: 4,
  loss: 0,
  duplication: 0,
  reordering: 0,
  reorderingMs: 50,
};

/**
 * Decides, from one seed, which datagrams arrive, how often and when. It sends nothing itself: the caller schedules each arrival. Addresses
 * are any strings.
 */
export interface DatagramNetwork {
  /**
   * Delays in ms after which a datagram that is sent now arrives: none if it is lost, two if it is duplicated. The array is valid until the
   * next call.
   */
  deliveries(from: string, to: string): readonly number[];
  /** A random latency. */
  latencyMs(): number;
  /** True with the probability of a loss. */
  isLost(): boolean;
  /** False if this direction is cut, or the two addresses are in different parts of a partition. */
  isOpen(from: string, to: string): boolean;
  /** Changes some of the conditions. */
  change(conditions: Partial<DatagramConditions>): void;
  /** Cuts one direction. The other stays open. */
  cut(from: string, to: string): void;
  /** Splits the network into parts: an address reaches only those of its own part. Addresses that are not named form one more part. */
  partition(parts: readonly (readonly string[])[]): void;
  /** Ends all cuts and partitions. */
  heal(): void;
}

/** Creates a {@link DatagramNetwork}. @throws RangeError if a condition is out of its range. */
export function datagramNetwork(random: Random, conditions: Partial<DatagramConditions> = {}): DatagramNetwork {
  let now = checked({ ...quietNetwork, ...conditions });
  const cuts = new Map<string, Set<string>>();
  const partOf = new Map<string, number>();
  const delays: number[] = [];

  const chance = (share: number): boolean => share > 0 && random.u32() / 0x1_0000_0000 < share;
  const latencyMs = (): number =>
    now.minLatencyMs + (random.u32() / 0x1_0000_0000) * (now.maxLatencyMs - now.minLatencyMs);
  const isOpen = (from: string, to: string): boolean => {
    if (cuts.size > 0 && cuts.get(from)?.has(to) === true) return false;
    return partOf.size === 0 || (partOf.get(from) ?? -1) === (partOf.get(to) ?? -1);
  };

  return {
    deliveries(from, to) {
      delays.length = 0;
      if (!isOpen(from, to) || chance(now.loss)) return delays;
      delays.push(latencyMs() + (chance(now.reordering) ? now.reorderingMs : 0));
      if (chance(now.duplication)) delays.push(latencyMs());
      return delays;
    },
    latencyMs,
    isLost: () => chance(now.loss),
    isOpen,
    change(changes) {
      now = checked({ ...now, ...changes });
    },
    cut(from, to) {
      const targets = cuts.get(from) ?? new Set();
      targets.add(to);
      cuts.set(from, targets);
    },
    partition(parts) {
      partOf.clear();
      parts.forEach((part, index) => {
        for (const address of part) partOf.set(address, index);
      });
    },
    heal() {
      cuts.clear();
      partOf.clear();
    },
  };
}

function checked(conditions: DatagramConditions): DatagramConditions {
  for (const name of ["loss", "duplication", "reordering"] as const) {
    const share = conditions[name];
    if (!(share >= 0 && share <= 1)) throw new RangeError(`Network ${name}: expected 0 to 1, got ${share}`);
  }
  const { minLatencyMs, maxLatencyMs } = conditions;
  if (!(minLatencyMs >= 0 && maxLatencyMs >= minLatencyMs))
    throw new RangeError(`Network latency: expected 0 <= min <= max, got ${minLatencyMs} to ${maxLatencyMs} ms`);
  return conditions;
}
