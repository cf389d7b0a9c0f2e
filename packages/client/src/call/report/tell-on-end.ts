import type { CallEnd, CallOptions } from "@pipit/core";
import { callListener } from "@pipit/core/internal";
import { internalOf } from "../../options/internal-options.ts";

/** Calls the `onEnd` of the enclosing layer and of the caller, where present. */
export function callOnEnd(options: CallOptions | undefined, end: CallEnd): void {
  internalOf(options)?.layer?.onEnd(end);
  if (options?.onEnd !== undefined) callListener(() => options.onEnd?.(end));
}
