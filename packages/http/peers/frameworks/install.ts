import { installLibraries } from "../../../../tooling/libraries.ts";

const packages = [
  "express@5.3.0",
  "express-session@1.19.0",
  "fastify@5.12.10",
  "@fastify/compress@9.4.3",
  "@fastify/cookie@11.1.6",
  "@fastify/cors@11.4.3",
  "@fastify/session@11.2.2",
  "hono@5.0.9",
  "@hono/node-server@2.2.0",
  "ws@8.23.4",
];

/** `FRAMEWORKS` is a folder whose `node_modules` has the web frameworks. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  return { FRAMEWORKS: await installLibraries("frameworks", packages) };
}
