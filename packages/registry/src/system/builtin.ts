import type { createCipheriv, createDecipheriv, createHash, hkdfSync } from "node:crypto";
import type * as dgram from "node:dgram";
import type * as dns from "node:dns";
import type * as fs from "node:fs";
import type * as http from "node:http";
import type * as https from "node:https";
import type * as net from "node:net";
import type * as os from "node:os";
import type * as tls from "node:tls";
import { loadBuiltin } from "@pipit/core/internal";

/** The parts of `node:crypto` that this package may use. Randomness is excluded because it is injected. */
interface NodeCrypto {
  readonly createCipheriv: typeof createCipheriv;
  readonly createDecipheriv: typeof createDecipheriv;
  readonly createHash: typeof createHash;
  readonly hkdfSync: typeof hkdfSync;
}

/** Modules of Node that {@link builtin} can load. */
interface Builtins {
  readonly "node:crypto": NodeCrypto;
  readonly "node:dgram": typeof dgram;
  readonly "node:dns": typeof dns;
  readonly "node:fs": typeof fs;
  readonly "node:http": typeof http;
  readonly "node:https": typeof https;
  readonly "node:os": typeof os;
  readonly "node:net": typeof net;
  readonly "node:tls": typeof tls;
}

/**
 * Loads a Node built-in on first use, so that processes that never need it do not pay for it. Bundlers do not see the
 * dependency, and need not.
 */
export function builtin<Id extends keyof Builtins>(id: Id): Builtins[Id] {
  return loadBuiltin(id) as Builtins[Id];
}
