// `npm run pick -- client grpc` packs the named packages and the packages that they depend on into `tarballs/`.
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { packPackages, withDependencies } from "./support/packing.ts";
import { root } from "../tooling/repository.ts";

const names = process.argv.slice(2);
const folder = join(root, "tarballs");
try {
  if (names.length === 0) throw new Error("Name the packages to pack, as in: npm run pick -- client grpc");
  const packages = withDependencies(names);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  const tarballs = await packPackages(folder, packages);
  console.log(`Packed ${packages.map(({ name }) => name).join(", ")}. In your project, run:`);
  // The shells of Windows do not expand `*.tgz`.
  console.log(`npm install ${tarballs.map((path) => `"${path}"`).join(" ")}`);
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
}
