import type { Random } from "@pipit/core";
import { uniform } from "@pipit/core/internal";

/** Latency, loss, duplication and reordering of a simulated datagram network. Probabilities are in [0, 1]. */
export interface DatagramConditions {
  /** Minimum one-way latency, in milliseconds. */
  readonly minLatencyMs: number;
  /** Maximum one-way latency. Latency is uniformly distributed, so datagrams may arrive out of order. */
  readonly maxLatencyMs: number;
  /** Probability that a datagram is lost. */
  readonly loss: number;
  /** Probability that a datagram is delivered twice. */
  readonly duplication: number;
  /** Probability that a datagram is delayed by an extra `reorderingMs`, so that later datagrams overtake it. */
  readonly reordering: number;
  readonly reorderingMs: number;
}

/** A healthy local network: 1 to 4 ms, no loss. */
const quietNetwork: DatagramConditions = {
  minLatencyMs: 1,
  maxLatencyMs: 4,
  loss: 0,
  duplication: 0,
  reordering: 0,
  reorderingMs: 50,
};

/** A seeded model of datagram delivery between arbitrary string addresses. The caller schedules the arrivals. */
export interface DatagramNetwork {
  /**
   * Returns the arrival delays, in milliseconds, of a datagram sent now: none if it is lost, two if it is duplicated.
   * The array is reused by the next call.
   */
  deliveries(from: string, to: string): readonly number[];
  /** Draws a random one-way latency, in milliseconds. */
  latencyMs(): number;
  /** Decides at random whether one datagram is lost, using the network's configured loss probability. */
  isLost(): boolean;
  /** Whether `from` can reach `to`: false if that direction is cut, or a partition separates the addresses. */
  isOpen(from: string, to: string): boolean;
  /** Updates the given network conditions and keeps the rest. */
  change(conditions: Partial<DatagramConditions>): void;
  /** Drops all datagrams from `from` to `to`. The opposite direction stays open. */
  cut(from: string, to: string): void;
  /** Partitions the network: an address reaches only its own group. Unlisted addresses form one more group. */
  partition(parts: readonly (readonly string[])[]): void;
  /** Restores full connectivity: ends all one-way blocks and partitions. */
  heal(): void;
}

/** Creates a {@link DatagramNetwork}. @throws RangeError if a condition is out of its range. */
export function datagramNetwork(random: Random, conditions: Partial<DatagramConditions> = {}): DatagramNetwork {
  let now = checked({ ...quietNetwork, ...conditions });
  const cuts = new Map<string, Set<string>>();
  const partOf = new Map<string, number>();
  const delays: number[] = [];

  const chance = (probability: number): boolean => probability > 0 && uniform(random) < probability;
  const latencyMs = (): number => now.minLatencyMs + uniform(random) * (now.maxLatencyMs - now.minLatencyMs);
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
    const probability = conditions[name];
    if (!(probability >= 0 && probability <= 1))
      throw new RangeError(`Network ${name}: expected 0 to 1, got ${probability}`);
  }
  const { minLatencyMs, maxLatencyMs } = conditions;
  if (!(minLatencyMs >= 0 && maxLatencyMs >= minLatencyMs))
    throw new RangeError(`Network latency: expected 0 <= min <= max, got ${minLatencyMs} to ${maxLatencyMs} ms`);
  return conditions;
}
