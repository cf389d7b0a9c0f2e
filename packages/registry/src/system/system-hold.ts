/** Longest timer interval that Node allows, in milliseconds. */
const longestMs = 2 ** 31 - 1;

/**
 * Keeps the process alive until `promise` settles. Registry timers are unref'd so that a program can exit without
 * closing its registry, which would otherwise let it exit in the middle of an `await`.
 */
export async function holdProcess<T>(promise: Promise<T>): Promise<T> {
  const timer = setInterval(() => {}, longestMs);
  try {
    return await promise;
  } finally {
    clearInterval(timer);
  }
}
