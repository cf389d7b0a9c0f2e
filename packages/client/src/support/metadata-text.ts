import { Metadata, type MetadataInit } from "@pipit/core";

/** A snapshot of a call's metadata, for comparing two attempts. Empty for invalid metadata, which the call itself rejects. */
export function metadataText(metadata: MetadataInit | undefined): string {
  try {
    return JSON.stringify([...new Metadata(metadata)]);
  } catch {
    return "";
  }
}
