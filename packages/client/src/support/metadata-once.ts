import type { CallOptions } from "@pipit/core";
import { callListener } from "@pipit/core/internal";

/** Wraps `options.onMetadata` to run only once, for a user call that is sent several times, as with hedging. */
export function withMetadataOnce(options: CallOptions | undefined): CallOptions | undefined {
  const onMetadata = options?.onMetadata;
  if (onMetadata === undefined) return options;
  let isReported = false;
  return {
    ...options,
    onMetadata(metadata) {
      if (isReported) return;
      isReported = true;
      callListener(() => onMetadata(metadata));
    },
  };
}
