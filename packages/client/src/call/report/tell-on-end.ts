import type { CallEnd, CallOptions } from "@pipit/core";
import { callListener } from "@pipit/core/internal";
import { internalOf } from "./internal-options.ts";

/** Calls `onEnd`, if the caller gave it, and that of the layer around the call. */
export function tellOnEnd(options: CallOptions | undefined, end: CallEnd): void {
  internalOf(options)?.layer?.onEnd(end);
  if (options?.onEnd !== undefined) callListener(() => options.onEnd?.(end));
}
