import assert from "node:assert/strict";
import { test } from "node:test";
import { engines } from "../../test/engines.ts";
import { array, compileToSource, int64String, precompiled, readerOf, string, struct } from "../index.ts";

const Ids = struct({ id: int64String, more: array(int64String) });
const Texts = struct({ id: string, more: array(string) });

test("int64String decodes only 64-bit integers, with every decoder", async () => {
  const saved = await import(`data:text/javascript,${encodeURIComponent(compileToSource(Ids))}`);
  // The module that earlier releases wrote for this type.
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
    for (const text of ["1 OR 1=1", "", "1.5", "1\n", "18446744073709551616"]) {
      assert.throws(() => read(text, []), { name: "CodecError", path: "$.id" });
      assert.throws(() => read("1", [text]), { name: "CodecError", path: "$.more[0]" });
    }
  }
});
