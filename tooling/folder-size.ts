import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";

/** The total size of the files under `folder` whose names end with `suffix`. */
export function bytesIn(folder: string, suffix = ""): number {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith(suffix))
    .reduce((sum, entry) => sum + statSync(join(entry.parentPath, entry.name)).size, 0);
}
