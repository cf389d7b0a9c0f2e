import { installDebianPackages } from "../../../tooling/debian-packages.ts";

/** Installs Python with Twisted, which has its own implementation of the frames. Returns the interpreter. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  await installDebianPackages({ "/usr/lib/python3/dist-packages/twisted": "python3-twisted" });
  return { PYTHON: "/usr/bin/python3" };
}
