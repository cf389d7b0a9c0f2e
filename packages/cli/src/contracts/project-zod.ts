import { createRequire } from "node:module";
import { realpathSync } from "node:fs";
import { registerZod, type ZodModule } from "@pipit/core";

/**
 * Lets the commands describe schemas of `zod/mini`, with the Zod that the module at `contractPath` would import.
 * Pipit has no Zod of its own, and a converter must be of the version that made the schemas.
 */
export function registerProjectZod(contractPath: string): void {
  try {
    registerZod(createRequire(realpathSync(contractPath))("zod/mini") as ZodModule);
  } catch {
    // The project has no Zod, or an old one. Each command reports the messages that it then cannot describe.
  }
}
