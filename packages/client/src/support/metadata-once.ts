import type { CallOptions } from "@pipit/core";
import { callListener } from "@pipit/core/internal";

/** Options for several inner calls that form one user call: only the first response headers reach `onMetadata`. */
export function tellingOnce(options: CallOptions | undefined): CallOptions | undefined {
  const onMetadata = options?.onMetadata;
  if (onMetadata === undefined) return options;
  let isTold = false;
  return {
    ...options,
    onMetadata(metadata) {
      if (isTold) return;
      isTold = true;
      callListener(() => onMetadata(metadata));
    },
  };
}
