/** The message of an error, or the text of any other thrown value. Never throws, even if the value's getters do. */
export function messageOf(error: unknown): string {
  try {
    return String(error instanceof Error ? (error.message as unknown) : error);
  } catch {
    return typeof error;
  }
}
