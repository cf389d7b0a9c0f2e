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

/** The functions of `node:crypto` that this package may use. Random numbers are not among them: they are passed in. */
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
 * Loads a module of Node when it is first needed. An `import` would load it together with the package, even in a process that never uses
 * it. Bundlers do not see this, and need not: the module is part of the runtime.
 */
export function builtin<Id extends keyof Builtins>(id: Id): Builtins[Id] {
  return loadBuiltin(id) as Builtins[Id];
}
