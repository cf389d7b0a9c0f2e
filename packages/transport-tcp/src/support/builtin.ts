import type * as dns from "node:dns";
import type * as fs from "node:fs";
import type * as net from "node:net";
import type * as tls from "node:tls";
import type * as url from "node:url";
import { loadBuiltin, runtimeVersions } from "@pipit/core/internal";

/** The Node modules that this package loads lazily. */
interface Builtins {
  readonly "node:dns": typeof dns;
  readonly "node:fs": typeof fs;
  readonly "node:net": typeof net;
  readonly "node:tls": typeof tls;
  readonly "node:url": typeof url;
}

/** Whether the runtime is Node itself, and not Bun or Deno with their own versions of Node's modules. */
export const isNode: boolean = !("bun" in runtimeVersions) && !("deno" in runtimeVersions);

/** Loads a Node module on first use. A static import would slow the startup of processes that never need it. */
export function builtin<Id extends keyof Builtins>(id: Id): Builtins[Id] {
  return loadBuiltin(id) as Builtins[Id];
}
