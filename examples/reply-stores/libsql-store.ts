// A reply store for SQLite with Prisma 7. The README has the rules for using it.
import { PrismaLibSql } from "@prisma/adapter-libsql";
import { databaseReplyStore } from "pipit";
import { PrismaClient } from "./generated/client.ts";

const adapter = new PrismaLibSql({ url: process.env.DATABASE_URL! });
export const db = new PrismaClient({ adapter });

export const store = databaseReplyStore({
  transaction: (run, timeout) => db.$transaction(run, { timeout, maxWait: timeout }),
  insert: (tx, data) => tx.reply.create({ data }),
  find: (tx, id) => tx.reply.findUnique({ where: { id } }),
  update: (tx, id, data) => tx.reply.update({ where: { id }, data }),
  prune: (tx, now) => tx.reply.deleteMany({ where: { expires: { lt: now } }, limit: 10_000 }),
});
