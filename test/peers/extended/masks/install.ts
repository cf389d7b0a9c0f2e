import { run } from "../../../../tooling/run.ts";
import { installOnce } from "../../../../tooling/tools.ts";

const packages = ["class-transformer@0.5.1", "mongoose@8.24.15", "pg@8.23.1", "sequelize@6.37.8"];

/** `VALUE_LIBRARIES` is a folder whose `node_modules` has the libraries. Sequelize needs a driver, but no database. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  const name = `masks-${packages.map((one) => one.split("@").at(-1)).join("-")}`;
  return {
    VALUE_LIBRARIES: await installOnce(name, (to) => run("npm", ["install", "--prefix", to, "--no-save", ...packages])),
  };
}
