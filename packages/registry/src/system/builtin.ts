import { loadBuiltin } from "@pipit/core/internal";

/**
 * Loads a Node built-in on first use, so that processes that never need it do not pay for it. Bundlers do not see the
 * dependency, and need not.
 */
export const builtin = loadBuiltin as NodeJS.Process["getBuiltinModule"];
