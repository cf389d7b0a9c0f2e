import { readFileSync } from "node:fs";
import { UsageError } from "../support/usage-error.ts";
import { decodeUtf8 } from "../support/utf8.ts";
import type { Terminal } from "./terminal.ts";

/**
 * Reads the environment variable `name`, or else the file that `name_FILE` names, without its final line break. Secrets
 * are never arguments, which other users can see. An empty variable counts as unset.
 *
 * @throws UsageError if the file cannot be read, or Error if it is not UTF-8
 */
export function readSecret(name: string, environment: Terminal["environment"]): string | undefined {
  const value = environment[name];
  const path = environment[`${name}_FILE`];
  if (value || !path) return value || undefined;
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    // Without the path, which may be the secret itself by mistake.
    throw new UsageError(`Cannot read the file that ${name}_FILE names: ${(error as NodeJS.ErrnoException).code}`);
  }
  return decodeUtf8(bytes, `The file that ${name}_FILE names`).replace(/\r?\n$/, "");
}
