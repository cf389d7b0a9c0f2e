/** The memory that decoding any message may allocate, in machine words (32 MB). */
const baseBudget = 2 ** 22;

/** The additional machine words allowed per byte of the message. */
export const budgetPerByte = 16;

/** The memory budget for decoding a message of `size` bytes, in machine words. */
export function budgetFor(size: number): number {
  return baseBudget + budgetPerByte * size;
}
