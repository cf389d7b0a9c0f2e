import assert from "node:assert/strict";
import { test } from "node:test";
import { readProto } from "./read-proto.ts";

/** Reads from files in memory, whose folders are relative to `cwd`. */
function readFrom(files: Readonly<Record<string, string | Uint8Array>>, path: string, cwd = "/"): string[] {
  const read = (name: string): Uint8Array | undefined => {
    const file = files[new URL(name, `file://${cwd}`).pathname];
    return typeof file === "string" ? new TextEncoder().encode(file) : file;
  };
  const { types } = readProto(path, read, cwd);
  return [...types.keys()];
}

const main = 'import "shop/money.proto"; message A { Money m = 1; }';

test("imports are found beside the file and in the folders above it", () => {
  const found = ["A", "Money"];
  for (const folder of ["/work/proto/", "/work/proto/shop/", "/work/", "/"]) {
    const files = { "/work/proto/shop/a.proto": main, [`${folder}shop/money.proto`]: "message Money {}" };
    assert.deepEqual(readFrom(files, "/work/proto/shop/a.proto"), found);
    assert.deepEqual(readFrom(files, "shop/a.proto", "/work/proto/"), found);
    assert.deepEqual(readFrom(files, "./a.proto", "/work/proto/shop/"), found);
    assert.deepEqual(readFrom(files, "../shop/a.proto", "/work/proto/other/"), found);
  }
});

test("what an imported file imports is found from there, or where others were found", () => {
  const files = {
    "/api/a.proto": 'import "b/b.proto"; message A { B b = 1; }',
    "/api/b/b.proto": 'import "c.proto"; import "b/d.proto"; message B { C c = 1; D d = 2; }',
    "/api/b/c.proto": "message C {}",
    "/api/b/d.proto": "message D {}",
  };
  assert.deepEqual(readFrom(files, "/api/a.proto"), ["A", "B", "C", "D"]);
});

test("a file must be UTF-8, except in its comments", () => {
  const read = (bytes: Uint8Array) => readFrom({ "/a.proto": 'import "b.proto";', "/b.proto": bytes }, "/a.proto");
  const message = (text: string): string => `message A { optional string city = 1 [default = "${text}"]; }`;
  assert.deepEqual(read(Buffer.from(`// "M\xfcnchen"\n/* \xb6\xa9 */ ${message("http://a")}`, "latin1")), ["A"]);
  assert.deepEqual(read(Buffer.from(`\uFEFF${message("München \uFFFD")}`)), ["A"]);
  for (const bytes of [Buffer.from(message("// M\xfcnchen"), "latin1"), Buffer.from("\uFEFFmessage A {}", "utf16le")]) {
    assert.throws(() => read(bytes), /b\.proto:1:\d+: the text is not valid UTF-8\. Save the file as UTF-8$/);
  }
});

test("an import by a path from its own file is the same file as one by its name", () => {
  const files = {
    "/api/shop/a.proto": 'import "../common/b.proto"; import "./c.proto"; message A { B b = 1; C c = 2; }',
    "/api/common/b.proto": 'import "../shop/c.proto"; import "common/d.proto"; message B { C c = 1; D d = 2; }',
    "/api/shop/c.proto": 'import "common/d.proto"; message C { D d = 1; }',
    "/api/common/d.proto": "message D {}",
    "/common/b.proto": "message Wrong {}",
  };
  for (const [path, cwd] of [
    ["/api/shop/a.proto", "/"],
    ["a.proto", "/api/shop/"],
    ["../shop/a.proto", "/api/common/"],
  ] as const) {
    assert.deepEqual(readFrom(files, path, cwd), ["A", "B", "C", "D"]);
  }
  const read = (name: string): Uint8Array | undefined => {
    const text = files[name as keyof typeof files];
    return text === undefined ? undefined : Buffer.from(text);
  };
  const [main] = readProto("/api/shop/a.proto", read).files;
  const names = main?.imports.map(({ path }) => path);
  assert.deepEqual(names, ["common/b.proto", "c.proto"], "a name does not tell where the file is");
});

test("files that would have the same name stay apart", () => {
  const files = {
    "/x/y/a.proto": 'import "../b.proto"; import "../../b.proto"; message A { B b = 1; C c = 2; }',
    "/x/b.proto": "message B {}",
    "/b.proto": "message C {}",
  };
  assert.deepEqual(readFrom(files, "/x/y/a.proto"), ["A", "B", "C"]);
});

test("errors begin with the path as it was given", () => {
  assert.throws(() => readFrom({}, "a.proto"), { message: "There is no file a.proto" });
  assert.throws(() => readFrom({ "/x/a.proto": "message" }, "x/a.proto"), { message: /^x\/a\.proto:1:8: / });
});

test("an import is no path of a machine", () => {
  for (const path of ["/etc/money.proto", "shop\\\\money.proto", "shop/../money.proto", "..", ""]) {
    const files = { "/a.proto": `import "${path}";` };
    assert.throws(() => readFrom(files, "/a.proto"), {
      message: /a\.proto:1:8: an import must be a relative name such as/,
    });
  }
});
