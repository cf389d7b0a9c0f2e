import type { CallOptions, Method } from "@pipit/core";
import { checkOptions, emitWarning, type OptionNames } from "@pipit/core/internal";

/** Every name of `CallOptions`. */
export const callOptionNames: OptionNames<CallOptions> = {
  timeoutMs: 1,
  signal: 1,
  metadata: 1,
  idempotencyKey: 1,
  hashKey: 1,
  tag: 1,
  tagFallback: 1,
  criticality: 1,
  context: 1,
  waitForReady: 1,
  newest: 1,
  onMetadata: 1,
  onEnd: 1,
};

/** The hint for a caller who passes a callback, as in grpc-js. */
export const noCallbacks = "calls take no callback; await the returned promise, or use for await on a stream";

/** Checks the option names of a call. @throws TypeError for an unknown option */
export function checkCallOptions(where: string, options: CallOptions): void {
  if (typeof options === "function")
    throw new TypeError(`${where}: expected an object of options, got function: ${noCallbacks}`);
  checkOptions(where, options, callOptionNames);
}

/** The unknown option names that were warned of. Bounded, since a program may spread any object into its options. */
const warnedNames = new Set<string>();
const maxWarnedNames = 100;

/**
 * Checks the option names of one call. Beside `metadata`, `signal`, `timeoutMs` or `hashKey`, an unknown name is only
 * a process warning, once per name: programs rely on such calls to succeed.
 *
 * @throws TypeError for an unknown option without any of those four
 */
export function checkOptionsOfCall(method: Method, options: CallOptions): void {
  const { metadata, signal, timeoutMs, hashKey } = options;
  const isLenient = metadata !== undefined || signal !== undefined || timeoutMs !== undefined || hashKey !== undefined;
  if (!isLenient && typeof options !== "object") checkCallOptions(`A call of ${method.name}`, options);
  for (const name of Object.keys(options)) {
    if (Object.hasOwn(callOptionNames, name) || options[name as keyof CallOptions] === undefined) continue;
    if (!isLenient) checkCallOptions(`A call of ${method.name}`, options);
    if (warnedNames.has(name) || warnedNames.size >= maxWarnedNames) continue;
    warnedNames.add(name);
    const known = Object.keys(callOptionNames).join(", ");
    emitWarning(new TypeError(`A call of ${method.name} has no option "${name}", and ignores it; it has ${known}`));
  }
}
