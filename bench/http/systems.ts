import { versionOf } from "../support/version.ts";

/** The rows of the table. */
export const systems = {
  node: { title: "node:http with JSON, no validation" },
  fastify: { title: `Fastify ${versionOf("fastify")} with schemas` },
  hono: { title: `Hono ${versionOf("hono")} with Zod` },
  connect: { title: `connect-node ${versionOf("@connectrpc/connect-node")}, JSON` },
  trpc: { title: `tRPC ${versionOf("@trpc/server")} with Zod` },
  pipit: { title: "Pipit on its port" },
  "pipit-node": { title: "Pipit as a Node handler" },
  "pipit-hono": { title: "Pipit as a fetch handler in Hono" },
};

/** The servers that are compared. */
export type SystemName = keyof typeof systems;
