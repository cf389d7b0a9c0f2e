/** What any message may cost, in machine words: 32 MB. */
const baseBudget = 2 ** 22;

/** What it may cost more for each of its bytes. */
export const budgetPerByte = 16;

/** What a message of `size` bytes may cost. */
export function budgetFor(size: number): number {
  return baseBudget + budgetPerByte * size;
}
