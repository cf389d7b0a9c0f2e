import { installLibraries } from "../../../../tooling/libraries.ts";

const packages = [
  "express@5.3.0",
  "serverless-http@4.0.0",
  "serverless-http-3@npm:serverless-http@3.2.0",
  "@codegenie/serverless-express@5.0.0",
  "serverless-express-4@npm:@codegenie/serverless-express@4.17.1",
];

/** `LAMBDA_ADAPTERS` is a folder whose `node_modules` has Express and the last two major versions of each adapter. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  const latest = { "serverless-http-3": "3", "serverless-express-4": "4" };
  return { LAMBDA_ADAPTERS: await installLibraries("lambda-adapters", packages, { latest }) };
}
