import { run } from "../../../tooling/run.ts";
import { installOnce } from "../../../tooling/tools.ts";

/** Effect 3 has another API for schemas, so the tests run with both major versions. */
const packages = ["arktype@3.0.11", "effect@4.2.3", "effect3@npm:effect@3.22.6", "typeorm@1.1.4", "sql.js@1.17.0"];

/** `VALUE_LIBRARIES` is a folder whose `node_modules` has further validators, and an ORM with an in-process database. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  const name = `values-${packages.map((one) => one.split("@").at(-1)).join("-")}`;
  return {
    VALUE_LIBRARIES: await installOnce(name, (to) => run("npm", ["install", "--prefix", to, "--no-save", ...packages])),
  };
}
