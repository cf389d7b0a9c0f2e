import type { hash } from "node:crypto";
import { loadBuiltin } from "@pipit/core/internal";

/** `node:crypto`, loaded on first use, since most servers have no `once` method. */
let hashes: { readonly hash: typeof hash } | undefined;

/** SHA-256 (FIPS 180-4) in hexadecimal. A string is hashed as UTF-8. */
export function sha256Hex(data: Uint8Array | string): string {
  hashes ??= loadBuiltin("node:crypto") as NonNullable<typeof hashes>;
  return hashes.hash("sha256", data, "hex");
}
