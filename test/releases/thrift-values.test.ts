import assert from "node:assert/strict";
import { after, test } from "node:test";
import { fixturesOf } from "./fixtures.ts";
import {
  addModule,
  generate,
  id,
  payment,
  thriftHiddenStructs,
  thriftProtocols,
  thriftUuids,
  users,
} from "./formats/thrift-values.ts";
import type { ThriftCommand } from "./programs/thrift-values.ts";
import { Releases } from "./releases.ts";

/* Stored Thrift values keep their meaning, also where today's parser resolves a name otherwise. */

const releases = new Releases([]);
after(() => releases[Symbol.asyncDispose]());

// Nothing may be awaited after the first test is defined: `after` runs as soon as no test is pending.
const regenerated = await generate(releases, "today", "own.thrift");
const withoutTypedef = await generate(releases, "today", "built-in.thrift");
const oldBank = await generate(releases, "today", "old/bank.thrift");
const program = await releases.start("today", "thrift-values");

/** Encodes or decodes with today's packages, and the generated module that has this source. */
async function ask(source: string, command: Omit<ThriftCommand, "module">): Promise<unknown> {
  return program.request({ module: await addModule(releases, "today", source), ...command });
}

for (const protocol of thriftProtocols) {
  for (const { writers, title, data } of fixturesOf(thriftUuids)) {
    const user = { struct: "User", protocol };

    test(`${protocol}: the ids that ${title} stored under typedef string uuid open, with its module and a new one`, async () => {
      for (const [name, expected] of [
        ["id", { id }],
        ["ids", { ids: [id] }],
        ["byId", { byId: { [id]: id } }],
      ] as const) {
        for (const source of [data.module, regenerated]) {
          assert.deepEqual(await ask(source, { ...user, hex: data[`${protocol} ${name}`] }), [expected]);
        }
      }
    });

    // 1.10 ignored the typedef, and so the keys were uuids in a `Map`.
    const [how, source, value] = writers.includes("1.10")
      ? ["without", withoutTypedef, { ...users.all, byId: [[id, id]] }]
      : ["with", regenerated, users.all];
    test(`${protocol}: ${how} the typedef, today writes the bytes that ${title} wrote with it`, async () => {
      assert.equal(await ask(source, { ...user, value }), data[`${protocol} all`]);
    });
  }

  for (const { title, data } of fixturesOf(thriftHiddenStructs)) {
    test(`${protocol}: a struct that ${title} encoded by another file is refused, and opens with that file`, async () => {
      const stored = { struct: "Payment", protocol, hex: data[`${protocol} payment`] };
      const { thrown } = (await ask(data.module, stored)) as { thrown: string };
      assert.match(thrown, /Values that Pipit has stored have the ids of 2\/bank\.thrift/u);
      assert.deepEqual(await ask(oldBank, stored), [payment]);
    });
  }
}
