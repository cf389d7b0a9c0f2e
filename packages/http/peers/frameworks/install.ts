import { installLibraries } from "../../../../tooling/libraries.ts";

const packages = [
  "@nestjs/common@12.9.0",
  "@nestjs/core@12.9.0",
  "@nestjs/platform-express@12.9.0",
  "express@5.3.0",
  "express-session@1.19.0",
  "fastify@5.12.13",
  "@fastify/compress@9.4.3",
  "@fastify/cookie@11.1.6",
  "@fastify/cors@11.4.3",
  "@fastify/session@11.2.2",
  "hono@5.0.10",
  "@hono/node-server@2.2.0",
  "reflect-metadata@0.2.2",
  "rxjs@7.8.2",
  "ws@8.23.4",
];

/** `FRAMEWORKS` is a folder whose `node_modules` has the web frameworks. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  return { FRAMEWORKS: await installLibraries("frameworks", packages) };
}
