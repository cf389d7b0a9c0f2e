import assert from "node:assert/strict";
import { test } from "node:test";
import { serverStream, service, string, u32 } from "pipit";
import { collect, deferred } from "../support/outcome.ts";
import { environmentOf } from "./environment.ts";

const Pages = service("matrix.Pages", { read: serverStream(u32, string, { compress: true }) });
const page = "a".repeat(10_000);

for (const protocol of ["native", "grpc", "triple"] as const) {
  test(`compressed replies can be read after a draining server has closed the connection [${protocol}]`, async (t) => {
    const { world } = environmentOf(protocol, ["gzip"]);
    t.after(() => world.end());
    const gate = deferred();
    const server = world.server().handle(Pages, {
      async *read(count) {
        yield page;
        await gate.promise;
        for (let index = 0; index < count; index++) yield page;
      },
    });
    const client = world.client(await world.listen(server));
    // Many streams, so that the client is still decompressing when the connection ends.
    const readers = Array.from({ length: 8 }, () => client.service(Pages).read(20));
    await world.run(Promise.all(readers.map((reader) => reader.next())));
    const closed = server.close({ graceMs: 60_000 });
    await world.pass(10);
    gate.resolve();
    await world.run(closed);
    await world.pass(100);
    for (const reader of readers) {
      const { items, error } = await world.run(collect(reader));
      assert.ifError(error);
      assert.equal(items.filter((item) => item === page).length, 20);
    }
  });
}
