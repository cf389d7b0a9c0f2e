import { loadBuiltin } from "@pipit/core/internal";

/** Loads a Node module on first use. A static import would slow the startup of processes that never need it. */
export const builtin = loadBuiltin as NodeJS.Process["getBuiltinModule"];
