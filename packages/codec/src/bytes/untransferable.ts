/** The Node APIs needed to mark a buffer as untransferable. */
interface Host {
  readonly process?: { getBuiltinModule?(name: string): { markAsUntransferable?(memory: object): void } | undefined };
  structuredClone?(value: object, options: { readonly transfer: readonly object[] }): unknown;
}

const host = globalThis as Host;

/** Node's `markAsUntransferable`, looked up on first use. `null` if it is missing or does not work. */
let mark: ((memory: object) => void) | null | undefined;

/**
 * Marks a shared buffer as untransferable, so that `postMessage(message, [message.buffer])` cannot detach the other
 * messages in it. Node then copies the message or rejects the transfer.
 *
 * @returns false if the platform does not support this
 */
export function makeUntransferable(memory: ArrayBufferLike): boolean {
  mark ??= findMark();
  mark?.(memory);
  return mark !== null;
}

function findMark(): ((memory: object) => void) | null {
  const { structuredClone } = host;
  const found = host.process?.getBuiltinModule?.("node:worker_threads")?.markAsUntransferable;
  if (found === undefined || structuredClone === undefined) return null;
  const probe = new ArrayBuffer(1);
  try {
    found(probe);
  } catch {
    return null; // The function is only a stub on this platform.
  }
  try {
    structuredClone(probe, { transfer: [probe] });
  } catch {
    // The transfer was rejected, as intended.
  }
  return probe.byteLength === 1 ? found : null;
}
