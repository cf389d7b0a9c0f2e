import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Client } from "pg";
import { startDatabase } from "../postgres/database.ts";
import type { Protocol } from "./programs/shop.ts";
import { keys, startShops } from "./shops.ts";
import { isTestedInFull, releasesSince } from "./sources.ts";

/* Servers of earlier releases and of today share the reply table in PostgreSQL, as in an upgrade or a rollback. */

const earlier = releasesSince("71e2556f");
const shops = startShops(earlier);
const postgres = await startDatabase();
const database = postgres.connection;
const sql = new Client(database);
after(async () => {
  await shops[Symbol.asyncDispose]();
  await sql.end();
  await postgres.stop();
});
await sql.connect();
await sql.query("CREATE TABLE placed (key text)");

const protocols: readonly Protocol[] = ["native", "grpc", "dubbo", "triple"];
const callers = ["anonymous", "authenticated", "named by callerKey", "authorized by a token"] as const;

const upgrades = earlier.map((release) => [release, "today"] as const);
const rollbacks = earlier.filter(isTestedInFull).map((release) => ["today", release] as const);

for (const [writer, reader] of [...upgrades, ...rollbacks]) {
  for (const protocol of protocols) {
    for (const caller of callers) {
      test(`${protocol}: ${reader} replays what ${writer} stored for a caller who is ${caller}`, async () => {
        // The writer creates the table anew, so each release also reads a table that the other has created.
        await sql.query("DROP TABLE IF EXISTS pipit_reply; TRUNCATE placed");
        const first = await shops.serve(writer, { protocol, caller, database });
        const second = await shops.serve(reader, { protocol, caller, database });
        const metadata = caller === "authorized by a token" ? { authorization: "Bearer t" } : {};
        const call = { protocol, scenario: "place", metadata } as const;

        const requests = [
          ...keys.map((key) => ({ key })),
          { key: "declared error", item: "sold out" },
          { key: "large", item: "x".repeat(protocol === "dubbo" || protocol === "triple" ? 8000 : 100_000) },
        ];
        for (const [i, request] of requests.entries()) {
          const text = `run ${i + 1} at ${writer}`;
          const stored =
            request.key === "declared error"
              ? { code: "failed_precondition", error: "soldOut", data: { left: i + 1 }, message: text }
              : { text };
          // Clients of both releases make the first call, and both repeat it.
          const sendings = [
            [i % 2 === 0 ? writer : reader, first],
            [writer, second],
            [reader, second],
          ] as const;
          for (const [client, address] of sendings) {
            const reply = await shops.call(client, { ...call, ...request, target: [address] });
            assert.deepEqual({ key: request.key, client, reply }, { key: request.key, client, reply: stored });
          }
        }

        const changed = await shops.call(reader, { ...call, key: "large", item: "another", target: [second] });
        assert.equal((changed as { readonly code?: string }).code, "invalid_argument", JSON.stringify(changed));
        const { rows } = await sql.query<{ key: string }>("SELECT key FROM placed");
        assert.deepEqual(rows.map(({ key }) => key).sort(), [...keys, "large"].sort());

        const other = await shops.serve(reader, { protocol, caller: "authenticated as another", database });
        assert.deepEqual(await shops.call(reader, { ...call, key: "plain-1", target: [other] }), {
          text: `run 1 at ${reader}`,
        });
      });
    }
  }
}
