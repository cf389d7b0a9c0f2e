import type { createCipheriv, createDecipheriv, createHash, hkdfSync } from "node:crypto";
import { loadBuiltin } from "@pipit/core/internal";

/** The parts of `node:crypto` that this package may use. Randomness is excluded because it is injected. */
interface NodeCrypto {
  readonly createCipheriv: typeof createCipheriv;
  readonly createDecipheriv: typeof createDecipheriv;
  readonly createHash: typeof createHash;
  readonly hkdfSync: typeof hkdfSync;
}

type Builtin = ((id: "node:crypto") => NodeCrypto) & NodeJS.Process["getBuiltinModule"];

/**
 * Loads a Node built-in on first use, so that processes that never need it do not pay for it. Bundlers do not see the
 * dependency, and need not.
 */
export const builtin: Builtin = loadBuiltin as Builtin;
