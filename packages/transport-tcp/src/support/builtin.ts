import { loadBuiltin, runtimeVersions } from "@pipit/core/internal";

/** Whether the runtime is Node itself, and not Bun or Deno with their own versions of Node's modules. */
export const isNode: boolean = !("bun" in runtimeVersions) && !("deno" in runtimeVersions);

/** Loads a Node module on first use. A static import would slow the startup of processes that never need it. */
export const builtin = loadBuiltin as NodeJS.Process["getBuiltinModule"];
