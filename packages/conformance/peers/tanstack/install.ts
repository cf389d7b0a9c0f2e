import { installLibraries } from "../../../../tooling/libraries.ts";

const packages = ["@tanstack/react-query@5.108.9", "react@19.3.1", "react-dom@19.3.1", "@types/react@19.3.4"];

/** `TANSTACK` is a folder whose `node_modules` has React and TanStack Query. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  return { TANSTACK: await installLibraries("tanstack", packages) };
}
