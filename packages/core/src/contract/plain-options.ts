// Tested in packages/client/test/plain-options.test.ts.
import type { CallOptions } from "./call-options.ts";

/** Call options that are all own, enumerable properties, so that a spread keeps them. */
type PlainOptions = { -readonly [Name in keyof CallOptions]: CallOptions[Name] };

/**
 * Copies call options to a plain object, and reads each option once. A spread alone omits what comes from a getter of a
 * class or a `Proxy`, such as a job's `idempotencyKey` or a `Request`'s `signal`.
 *
 * @param rest the own properties of `options`, without those that the caller has taken out. It is completed in place
 */
export function plainOptions(options: CallOptions, rest?: PlainOptions): PlainOptions {
  const copy = rest ?? { ...options };
  // One line for each of `callOptionNames`, since V8 caches a lookup only if its name is fixed. A loop takes
  // 15 times as long. A test of the client compares the two lists.
  if (!("timeoutMs" in copy)) add(copy, "timeoutMs", options.timeoutMs);
  if (!("signal" in copy)) add(copy, "signal", options.signal);
  if (!("metadata" in copy)) add(copy, "metadata", options.metadata);
  if (!("idempotencyKey" in copy)) add(copy, "idempotencyKey", options.idempotencyKey);
  if (!("hashKey" in copy)) add(copy, "hashKey", options.hashKey);
  if (!("tag" in copy)) add(copy, "tag", options.tag);
  if (!("tagFallback" in copy)) add(copy, "tagFallback", options.tagFallback);
  if (!("criticality" in copy)) add(copy, "criticality", options.criticality);
  if (!("context" in copy)) add(copy, "context", options.context);
  if (!("waitForReady" in copy)) add(copy, "waitForReady", options.waitForReady);
  if (!("newest" in copy)) add(copy, "newest", options.newest);
  if (!("onMetadata" in copy)) add(copy, "onMetadata", boundTo(options, options.onMetadata));
  if (!("onEnd" in copy)) add(copy, "onEnd", boundTo(options, options.onEnd));
  return copy;
}

function add(copy: Record<string, unknown>, name: keyof CallOptions, value: unknown): void {
  if (value !== undefined) copy[name] = value;
}

/** A method of a class needs its instance as `this`, and not the copy. */
function boundTo(options: CallOptions, listener: unknown): unknown {
  return typeof listener === "function" ? listener.bind(options) : listener;
}
