import { readFileSync } from "node:fs";
import { UsageError } from "../support/usage-error.ts";
import type { Terminal } from "./terminal.ts";
import { encodingOf } from "./text-input.ts";

/**
 * Reads the environment variable `name`, or else the file that `name_FILE` names, without its final line break. Secrets
 * are never arguments, which other users can see. An empty variable counts as unset.
 *
 * @throws UsageError if the file cannot be read
 */
export function readSecret(name: string, environment: Terminal["environment"]): string | undefined {
  const value = environment[name];
  const path = environment[`${name}_FILE`];
  if (value || !path) return value || undefined;
  try {
    const bytes = readFileSync(path);
    return bytes.toString(encodingOf(bytes)).replace(/^\uFEFF|\r?\n$/g, "");
  } catch (error) {
    // Without the path, which may be the secret itself by mistake.
    throw new UsageError(`Cannot read the file that ${name}_FILE names: ${(error as NodeJS.ErrnoException).code}`);
  }
}
