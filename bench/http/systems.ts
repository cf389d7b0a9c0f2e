import { versionOf } from "../support/version.ts";

/** The rows of the table. */
export const systems = {
  node: { title: "node:http with JSON, no validation" },
  fastify: { title: `Fastify ${versionOf("fastify")} with JSON Schema` },
  hono: { title: `Hono ${versionOf("hono")} with Zod` },
  connect: { title: `connect-node ${versionOf("@connectrpc/connect-node")}, JSON` },
  trpc: { title: `tRPC ${versionOf("@trpc/server")} with Zod, without batching` },
  "pipit-struct": { title: "Pipit with a `struct`" },
  "pipit-zod": { title: "Pipit with Zod" },
  "pipit-hono": { title: "Pipit with Zod, as a fetch handler in Hono" },
};

/** The servers that are compared. */
export type SystemName = keyof typeof systems;
