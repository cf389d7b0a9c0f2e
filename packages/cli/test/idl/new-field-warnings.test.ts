import assert from "node:assert/strict";
import { test } from "node:test";
import { array, date, type Service, service, string, struct, unary } from "pipit";
import * as z from "zod";
import { protoFormat } from "../../src/idl/proto/proto-format.ts";
import { thriftFormat } from "../../src/idl/thrift/thrift-format.ts";

const codecs = [struct({ id: string }), struct({ id: string, at: date, name: string })];
const validators = [
  z.object({ id: z.string() }),
  z.object({ id: z.string(), at: z.date(), note: z.string().nullable() }),
];
const nestCodec = (item: never) => struct({ items: array(item) });
const nestValidator = (item: never) => z.object({ items: z.array(item) });

for (const [title, format, versions, nest] of [
  ["codecs in a .proto", protoFormat, codecs, nestCodec],
  ["validators in a .proto", protoFormat, validators, nestValidator],
  ["codecs in a .thrift", thriftFormat, codecs, nestCodec],
] as const) {
  /** Exports both versions of `Item`, and returns the warnings of the second export. */
  const warnings = (contract: (item: never) => Service): readonly string[] => {
    const exported = (item: unknown, old?: string) => {
      const module = { contracts: [contract(item as never)], names: new Map([[item, "Item"]]) };
      return format.exportFile(module, "file", () => (old === undefined ? undefined : Buffer.from(old)));
    };
    const { notes, problems } = exported(versions[1], exported(versions[0]).text);
    assert.deepEqual(problems, []);
    return notes;
  };
  const empty = struct({});

  test(`${title}: a new required field of a reply or declared error gets no warning`, () => {
    const contracts = [
      (item: never) => service("a.A", { get: unary(empty, item) }),
      (item: never) => service("a.A", { get: unary(empty, nest(item)) }),
      (item: never) => service("a.A", { get: unary(empty, empty, { errors: { item } }) }),
    ];
    for (const contract of contracts) assert.deepEqual(warnings(contract), []);
  });

  test(`${title}: a new required field gets a warning if any request contains its message`, () => {
    const notes = warnings((item) => service("a.A", { get: unary(empty, item), put: unary(nest(item), empty) }));
    assert.equal(notes.length, 2);
    for (const note of notes) assert.match(note, /^Item\.\w+ is new and required: old clients omit it/);
  });
}
