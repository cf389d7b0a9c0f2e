import { randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Creates the secret for the instances' admin service, in a file that only this user can read. Returns its path. */
export function createAdminToken(dataDir: string): string {
  const path = join(dataDir, "admin-token");
  writeFileSync(path, randomUUID(), { mode: 0o600 });
  return path;
}

export function readAdminToken(path: string): string {
  return readFileSync(path, "utf8");
}
