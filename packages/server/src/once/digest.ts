import type { createHash } from "node:crypto";
// oxlint-disable-next-line import/no-nodejs-modules -- the only way to a module of Node before 20.16
import { createRequire } from "node:module";

interface Crypto {
  readonly createHash: typeof createHash;
}

let loaded: Crypto | undefined;

/** `node:crypto`, loaded on first use, since most servers have no `once` method. An `import` would load it with the package. */
function load(): Crypto {
  return (loaded ??= (process.getBuiltinModule ?? createRequire(process.execPath))("node:crypto") as Crypto);
}

/** SHA-256 (FIPS 180-4) in hexadecimal. A string is hashed as UTF-8. */
export function sha256Hex(data: Uint8Array | string): string {
  return load().createHash("sha256").update(data).digest("hex");
}
