/**
 * Returns the result of a user-supplied function that must be synchronous.
 *
 * @throws TypeError if the result is a promise. The promise is marked as handled, so that it cannot end the process.
 */
export function syncResult<T>(name: string, result: T): T {
  if (!(result instanceof Promise)) return result;
  result.catch(() => undefined);
  throw new TypeError(`${name} returned a promise, but must be synchronous`);
}
