import { join } from "node:path";
import { run } from "../../../../tooling/run.ts";
import { installOnce } from "../../../../tooling/tools.ts";

const packages = [
  // Neither of these releases of Zod implements Standard JSON Schema, which came with 4.2.
  "zod3@npm:zod@3.25.76",
  "zod41@npm:zod@4.1.12",
  "valibot@1.6.0",
  "@valibot/to-json-schema@1.8.1",
  "arktype@3.0.11",
];

/** `VALIDATORS` is a `node_modules` folder with older releases of Zod, Valibot's converter to JSON Schema, and ArkType. */
export async function install(): Promise<Record<"VALIDATORS", string>> {
  const name = `validators-${packages.map((one) => one.split("@").at(-1)).join("-")}`;
  const folder = await installOnce(name, (to) => run("npm", ["install", "--prefix", to, "--no-save", ...packages]));
  return { VALIDATORS: join(folder, "node_modules") };
}
