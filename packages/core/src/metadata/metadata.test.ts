import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { isSealed, Metadata, type MetadataInit, seal } from "./metadata.ts";

test("metadata print and serialise their names, and never their values", () => {
  const metadata = new Metadata({ authorization: "Bearer s3cret", tenant: "blue" });
  assert.equal(inspect({ metadata }), "{ metadata: Metadata { names: [authorization, tenant] } }");
  assert.equal(JSON.stringify(metadata), '{"names":["authorization","tenant"]}');
});

test("a value that is null is refused as null", () => {
  assert.throws(() => new Metadata({ user: null as never }), /value of "user": expected a string or bytes, got null/);
});

test("a copy and its original change apart", () => {
  const first = new Metadata({ one: "1", two: "2" });
  const second = new Metadata(first);
  const third = new Metadata(second);
  first.set("one", "changed");
  assert.equal(second.delete("two"), true);
  assert.equal(third.delete("none"), false);
  assert.deepEqual(
    [first, second, third].map((metadata) => Object.fromEntries(metadata)),
    [{ one: "changed", two: "2" }, { one: "1" }, { one: "1", two: "2" }],
  );
});

test("metadata that were sent keep what they have, and copies of them can be changed", () => {
  for (const sent of [new Metadata(), new Metadata({ one: "1" }), new Metadata(new Metadata({ one: "1" }))]) {
    const before = [...sent];
    seal(sent);
    const copy = new Metadata(sent).set("two", "2");
    assert.deepEqual([isSealed(sent), isSealed(copy), copy.size], [true, false, before.length + 1]);
    assert.throws(
      () => sent.set("one", "changed"),
      /Cannot change metadata "one": it was already sent\. Set it before the first yield/,
    );
    if (sent.has("one")) assert.throws(() => sent.delete("one"), /Cannot change metadata "one"/);
    assert.deepEqual([...sent], before);
  }
});

test("a name has several values in any case, and copies do not share them", () => {
  const [one, two] = [Uint8Array.of(1), Uint8Array.of(2)];
  const metadata = new Metadata({ Accept: "a" }).append("ACCEPT", "b").append("x-bin", one).append("x-bin", two);
  const copy = new Metadata(metadata).append("accept", "c").set("X-Bin", two);
  metadata.getAll("accept").push("not stored");
  assert.deepEqual([...metadata], Object.entries({ accept: "a,b", "x-bin": one }));
  assert.deepEqual(
    [metadata.getAll("Accept"), metadata.getAll("x-bin"), metadata.getAll("other")],
    [["a", "b"], [one, two], []],
  );
  assert.deepEqual([copy.getAll("accept"), copy.getAll("x-bin")], [["a", "b", "c"], [two]]);
  assert.deepEqual(copy.setAll(metadata).getAll("accept"), ["a", "b"]);
  assert.deepEqual([copy.delete("Accept"), copy.append("accept", "d").getAll("accept")], [true, ["d"]]);
  // The Kelvin sign, whose lower case is an ASCII letter.
  for (const name of ["\u212a", "a/b", "", "a".repeat(129)]) assert.throws(() => copy.append(name, ""), TypeError);
});

test("Headers of the Fetch API become metadata, with every value of set-cookie", () => {
  const headers = new Headers({ Authorization: "Bearer t", "set-cookie": "a=1" });
  headers.append("set-cookie", "b=2");
  for (const metadata of [new Metadata(headers), new Metadata({ "set-cookie": "old" }).setAll(headers)]) {
    assert.deepEqual([metadata.get("authorization"), metadata.getAll("set-cookie")], ["Bearer t", ["a=1", "b=2"]]);
  }
});

test("a MetadataInit other than Metadata has the type of a plain object, to be indexed, spread and passed on", () => {
  type Plain = Readonly<Record<string, string | Uint8Array>>;
  const plain = (init: MetadataInit): Plain => (init instanceof Metadata ? Object.fromEntries(init) : init);
  const has = (init: MetadataInit): boolean => (init instanceof Metadata ? init.has("a") : init["a"] !== undefined);
  // oxlint-disable-next-line typescript/no-misused-spread
  const copy = (init: Exclude<MetadataInit, Metadata>): Plain => ({ ...init });
  assert.deepEqual([plain({ a: "1" }), has({ a: "1" }), copy({ a: "1" })], [{ a: "1" }, true, { a: "1" }]);
});
