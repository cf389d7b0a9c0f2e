// A reply store for PostgreSQL with Prisma 7. The README has the rules for using it.
import { PrismaPg } from "@prisma/adapter-pg";
import { Pool } from "pg";
import { postgresReplyStore } from "pipit/server/postgres";
import { PrismaClient } from "./generated/client.ts";

const pool = new Pool({
  connectionString: process.env.DATABASE_URL,
  max: 20,
  connectionTimeoutMillis: 5_000,
});
const adapter = new PrismaPg(pool, { disposeExternalPool: true });
export const db = new PrismaClient({ adapter });
export const store = postgresReplyStore(pool, { orm: db });
