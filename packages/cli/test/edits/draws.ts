import { between, seededRandom } from "pipit/testing";

/** The random choices of one seed. */
export interface Draws {
  /** An integer from 0 to `end` - 1. */
  below(end: number): number;
  chance(percent: number): boolean;
  pick<T>(choices: readonly T[]): T;
  /** A number that identifies a field, a case or an enum value. */
  id(): number;
}

export function drawsOf(seed: number): Draws {
  const random = seededRandom(seed);
  const below = (end: number): number => between(random, 0, end - 1);
  return {
    below,
    chance: (percent) => below(100) < percent,
    pick: <T>(choices: readonly T[]) => choices[below(choices.length)] as T,
    id: () => random.u32(),
  };
}
