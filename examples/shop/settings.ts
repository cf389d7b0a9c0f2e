// settings.ts
import { existsSync } from "node:fs";
import * as z from "zod";

if (existsSync(".env")) process.loadEnvFile();

export function readSettings<S extends z.ZodRawShape>(shape: S) {
  return z.object(shape).parse(process.env);
}

export const { HOST, PORT } = readSettings({
  HOST: z.ipv4().default("127.0.0.1"),
  PORT: z.coerce.number().int().min(1).max(65_535).default(50051),
});
