/** An invalid command line, or a request for something that the server does not offer. The exit code is 2. */
export class UsageError extends Error {}

/** Runs `create`, and rethrows its errors as `UsageError`: for example, an address without a port. */
export function withUsageErrors<T>(create: () => T): T {
  try {
    return create();
  } catch (error) {
    throw new UsageError((error as Error).message, { cause: error });
  }
}
