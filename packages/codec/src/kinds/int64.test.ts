import assert from "node:assert/strict";
import { test } from "node:test";
import { engines } from "../../test/engines.ts";
import {
  type AnyCodec,
  array,
  type Codec,
  compileToSource,
  int64String,
  lazy,
  map,
  nullable,
  optional,
  precompiled,
  readerOf,
  record,
  set,
  string,
  struct,
  tuple,
  union,
} from "../index.ts";

const Ids = struct({ id: int64String, more: array(int64String) });
const Texts = struct({ id: string, more: array(string) });

test("int64String decodes only 64-bit integers, with every decoder", async () => {
  const saved = await import(`data:text/javascript,${encodeURIComponent(compileToSource(Ids))}`);
  // A precompiled module for this type, as users have stored it.
  assert.equal(saved.fingerprint, "6ef55b18597a53ad");
  const older = struct({ id: string, more: array(string), note: string });
  const decoders = [...engines.map((engine) => engine.of(Ids)), precompiled(Ids, saved)];
  const reads = [
    ...decoders.map((codec) => (id: string, more: string[]) => codec.decode(Texts.encode({ id, more }))),
    (id: string, more: string[]) => readerOf(Ids, older).decode(older.encode({ id, more, note: "" })),
  ];
  for (const read of reads) {
    const more = ["-9223372036854775808", "18446744073709551615"];
    assert.deepEqual(read("0", more), { id: "0", more });
    for (const text of ["1 OR 1=1", "", "1.5", "1\n", "18446744073709551616", "-9223372036854775809"]) {
      assert.throws(() => read(text, []), { name: "CodecError", path: "$.id" });
      assert.throws(() => read("1", [text]), { name: "CodecError", path: "$.more[0]" });
    }
  }
});

test("a precompiled module decodes an int64String in every container, and its text is checked", async () => {
  const containers: readonly (readonly [(of: AnyCodec) => AnyCodec, (id: string) => unknown])[] = [
    [(of) => of, (id) => id],
    [(of) => struct({ absent: optional(of), constructor: optional(of), id: of }), (id) => ({ id })],
    [(of) => union({ text: string, id: of }), (id) => ({ type: "id", value: id })],
    [(of) => tuple([string, of]), (id) => ["text", id]],
    [(of) => array(nullable(of)), (id) => [null, id]],
    [(of) => set(of), (id) => new Set([id])],
    [(of) => map(of, string), (id) => new Map([[id, "text"]])],
    [(of) => map(string, of), (id) => new Map([["text", id]])],
    [(of) => record(of), (id) => ({ text: id })],
    [
      (id) => {
        const Chain: AnyCodec = struct({ id, next: optional(lazy(() => Chain)) });
        return Chain;
      },
      (id) => ({ id: "1", next: { id } }),
    ],
  ];
  for (const [codecOf, valueOf] of containers) {
    const codec = codecOf(int64String) as Codec<unknown>;
    const texts = codecOf(string) as Codec<unknown>;
    const saved = await import(`data:text/javascript,${encodeURIComponent(compileToSource(codec))}`);
    let result: unknown;
    const create = (externals: unknown): object => {
      const code = saved.create(externals);
      return { ...code, decode: (...message: unknown[]) => (result = code.decode(...message)) };
    };
    const { decode } = precompiled(codec, { fingerprint: saved.fingerprint, create });
    const read = (id: string): unknown => decode(texts.encode(valueOf(id)));
    // The result is the module's own, and not the interpreter's.
    assert.equal(read("7"), result);
    assert.deepEqual(result, valueOf("7"));
    assert.deepEqual(read("007"), valueOf("7"));
    assert.throws(() => read("seven"), { name: "CodecError" });
  }
});
