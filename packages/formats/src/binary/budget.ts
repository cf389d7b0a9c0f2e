/** The memory that decoding any message may allocate, in machine words (32 MB). */
const baseBudget = 4 * 1024 * 1024;

/** The memory, in machine words, that decoding may allocate per byte of the message, on top of a fixed allowance. */
export const budgetPerByte = 16;

/** The memory budget for decoding a message of `size` bytes, in machine words. */
export function budgetFor(size: number): number {
  return baseBudget + budgetPerByte * size;
}
