import type { CallOptions } from "@pipit/core";

const marked = /* @__PURE__ */ new WeakSet<CallOptions>();

/** Marks options whose `idempotencyKey` Pipit has generated, so that a key in the client's defaults takes precedence. */
export function withAutomaticKey(options: CallOptions, idempotencyKey: string): CallOptions {
  const keyed = { ...options, idempotencyKey };
  marked.add(keyed);
  return keyed;
}

/** Whether these options came from {@link withAutomaticKey}. */
export function hasAutomaticKey(options: CallOptions): boolean {
  return marked.has(options);
}
