import type { CallOptions } from "@pipit/core";
import { callListener } from "@pipit/core/internal";

/** Options for several inner calls that form one user call: only the first response headers reach `onMetadata`. */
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
