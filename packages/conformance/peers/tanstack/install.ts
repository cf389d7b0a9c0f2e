import { run } from "../../../../tooling/run.ts";
import { installOnce } from "../../../../tooling/tools.ts";

const packages = ["@tanstack/react-query@5.108.9", "react@19.3.1", "react-dom@19.3.1", "@types/react@19.3.4"];

/** `TANSTACK` is a folder whose `node_modules` has React and TanStack Query. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  const name = `tanstack-${packages.map((one) => one.split("@").at(-1)).join("-")}`;
  return {
    TANSTACK: await installOnce(name, (to) => run("npm", ["install", "--prefix", to, "--no-save", ...packages])),
  };
}
