// The servers that the guides print beside their stores.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { createClient, service, unary } from "pipit";
import * as z from "zod";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { Shell } from "../../../../tooling/shell.ts";
import { openDatabase } from "../databases.ts";
import { kyselyOnPostgres, pgOnPostgres } from "../libraries.ts";
import { Project } from "../project.ts";

/** The projects have the ORMs installed, but not Zod. */
const zodFile = fileURLToPath(import.meta.resolve("zod"));

const Shop = service("example.Shop", {
  buy: unary(z.object({ item: z.string() }), z.looseObject({}), { idempotency: "once", timeoutMs: 120_000 }),
});

for (const [page, storeFile, library] of [
  ["docs/reply-stores.md", "pg-store.ts", pgOnPostgres],
  ["docs/orms.md", "kysely-store.ts", kyselyOnPostgres],
] as const) {
  test(`the handler of ${page} writes one order for each key`, async (t) => {
    const shell = new Shell(t);
    const project = await Project.create(library);
    t.after(() => project.remove());
    const database = await openDatabase("PostgreSQL");
    t.after(() => database.stop());
    project.write(storeFile, library.store);
    const listen = 'console.log("port " + (await server.listen()).port)';
    const source = replaced(codeBlock(page, "// server.ts"), "await server.listen({ port: 50051 })", listen);
    const program = await project.build(replaced(source, '"zod"', JSON.stringify(zodFile)));
    const running = shell.start(`DATABASE_URL="${database.url}" "${process.execPath}" "${program}"`, project.folder);
    const listening = /port (\d+)\n/;
    await running.prints(listening);
    const client = createClient({ target: `127.0.0.1:${listening.exec(running.output())?.[1]}` });
    t.after(() => client.close());

    const buy = (item: string) => client.service(Shop).buy({ item }, { idempotencyKey: item });
    const [first, duplicate] = await Promise.all([buy("tea"), buy("tea")]);
    assert.deepEqual(duplicate, first);
    await buy("cake");
    assert.deepEqual(await database.query("SELECT item FROM orders ORDER BY id"), [{ item: "tea" }, { item: "cake" }]);
  });
}
