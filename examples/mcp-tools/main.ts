import { serve } from "@hono/node-server";
import { Hono } from "hono";
import { handleMcp } from "./mcp.ts";

const app = new Hono().all("/mcp", (c) => handleMcp(c.req.raw));
const options = { fetch: app.fetch, hostname: "127.0.0.1", port: Number(process.env.PORT ?? 3000) };
serve(options, ({ port }) => console.log(`Listening on port ${port}`));
