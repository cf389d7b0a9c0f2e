import type * as dns from "node:dns";
import type * as fs from "node:fs";
import type * as net from "node:net";
import type * as tls from "node:tls";
import type * as url from "node:url";
import { loadBuiltin, runtimeVersions } from "@pipit/core/internal";

/** Modules of Node that are loaded only when they are needed. */
interface Builtins {
  readonly "node:dns": typeof dns;
  readonly "node:fs": typeof fs;
  readonly "node:net": typeof net;
  readonly "node:tls": typeof tls;
  readonly "node:url": typeof url;
}

/** Whether the runtime is Node itself, and not Bun or Deno with their own versions of Node's modules. */
export const isNode: boolean = !("bun" in runtimeVersions) && !("deno" in runtimeVersions);

/**
 * A module of Node, loaded when it is first used. An `import` would load it together with this package, and a process that uses no TLS
 * would pay for it at startup. Bundlers see no import here and need none: the module is part of the runtime.
 */
export function builtin<Id extends keyof Builtins>(id: Id): Builtins[Id] {
  return loadBuiltin(id) as Builtins[Id];
}
