import { installLibraries } from "../../../tooling/libraries.ts";

const packages = ["@tanstack/react-query@5.109.2", "react@19.3.1", "react-dom@19.3.1", "@types/react@19.3.5"];
/** The releases on either side of the change that gave `mutationFn` a context. They stay pinned in the stage `latest`. */
const earlierCores = { "query-core-5.87": "5.87.4", "query-core-5.89": "5.89.0" };

/** `TANSTACK` is a folder whose `node_modules` has React and TanStack Query. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  const aliases = Object.entries(earlierCores).map(([name, version]) => `${name}@npm:@tanstack/query-core@${version}`);
  return { TANSTACK: await installLibraries("tanstack", [...packages, ...aliases], { latest: earlierCores }) };
}
