/** Finds the messages of which a snapshot knows nothing, or too little to be trusted. */
import { needsNewerLibrary } from "@pipit/core/internal";
import type { MessageSnapshot } from "./snapshot.ts";

/* Reasons, as snapshots store them in the `x-opaque` of a whole message. */
export const noJsonSchema = "a validator without Standard JSON Schema";
export const failedConversion = "a validator that cannot describe itself";

/** The reason for a message with neither a codec nor a validator. */
export const typesAlone = "declared by types alone";

/** Why a message's description is missing or unreliable, if it is. */
export function gapOf({ codec, validator }: MessageSnapshot): string | undefined {
  if (validator === undefined) return codec === undefined ? typesAlone : undefined;
  const reason = validator["x-opaque"];
  return reason === noJsonSchema || reason === needsNewerLibrary || reason?.startsWith(failedConversion)
    ? reason
    : undefined;
}

/** Whether a message has a validator or a type of which the snapshot knows nothing. */
export function isUndescribed(message: MessageSnapshot): boolean {
  const gap = gapOf(message);
  return gap !== undefined && gap !== needsNewerLibrary;
}
