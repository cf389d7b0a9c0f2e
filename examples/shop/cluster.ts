// cluster.ts
import { readFileSync } from "node:fs";
import { gossipRegistry } from "pipit";
import * as z from "zod";
import { HOST, readSettings } from "./settings.ts";

const { GOSSIP_PORT, GOSSIP_KEY, SEEDS } = readSettings({
  GOSSIP_PORT: z.coerce.number().default(0), // only seeds need a fixed port
  GOSSIP_KEY: z.base64(),
  SEEDS: z.string(),
});

export const registry = gossipRegistry({
  host: HOST,
  port: GOSSIP_PORT,
  seeds: SEEDS.split(","),
  keys: [Buffer.from(GOSSIP_KEY, "base64")],
});

// With functions, new connections use a renewed file without a restart.
export const tlsOf = (name: string) => ({
  ca: () => readFileSync("secrets/ca.pem"),
  cert: () => readFileSync(`secrets/${name}.pem`),
  key: () => readFileSync(`secrets/${name}.key`),
});
