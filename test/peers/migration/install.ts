import { installLibraries } from "../../../tooling/libraries.ts";

const packages = [
  "@grpc/grpc-js@1.14.7",
  "@grpc/proto-loader@0.8.1",
  "@opentelemetry/instrumentation-grpc@0.303.0",
  // The latest client requires exactly this server.
  "@trpc/client@11.37.2",
  "@trpc/server@11.37.2",
  "decimal.js@10.6.0",
  "superjson@2.2.7",
];

/** `MIGRATION` is a `node_modules` folder with the libraries that the migration guides compare. */
export async function install(): Promise<Record<"MIGRATION", string>> {
  return { MIGRATION: `${await installLibraries("migration", packages)}/node_modules` };
}
