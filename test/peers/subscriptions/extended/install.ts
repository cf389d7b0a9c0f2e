import { installDebianPackages } from "../../../../tooling/debian-packages.ts";
import { installLibraries } from "../../../../tooling/libraries.ts";

/** Installs Chromium. `LIBRARIES` is a folder whose `node_modules` has Express, its sessions, and jose. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  if (process.env["CHROMIUM"] === undefined) await installDebianPackages({ "/usr/bin/chromium": "chromium" });
  return { LIBRARIES: await installLibraries("logins", ["express@5.3.0", "express-session@1.19.0", "jose@6.3.3"]) };
}
