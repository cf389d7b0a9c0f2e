import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { deflateRawSync } from "node:zlib";
import type { Codec } from "@pipit/codec";
import type { CommandOptions } from "../../shell/command-line.ts";
import { generateModule, writeModule } from "../../commands/generate-command.ts";
import type { Terminal } from "../../shell/terminal.ts";
import { Op } from "./bytecode.ts";
import { Access } from "./class-file.ts";
import { loadJava } from "./load-java.ts";
import { readZip } from "./zip.ts";

// packages/dubbo/peers tests the output of javac against Dubbo. These tests need no JDK.

const folder = mkdtempSync(join(tmpdir(), "pipit-java-"));
after(() => rmSync(folder, { recursive: true }));

/** `code` gets a function that returns the index of a reference to a field or method of the class `a.Query`. */
type MemberSpec = readonly [name: string, signature: string, flags?: number, code?: (ref: Ref) => number[]];
type Ref = (name: string, descriptor: string) => number[];

/** Builds a class file. Signatures also serve as descriptors, which the parser permits. */
function classFile(
  flags: number,
  signature: string,
  fields: readonly MemberSpec[],
  methods: readonly MemberSpec[] = [],
): Buffer {
  const u16 = (value: number): number[] => [value >> 8, value & 0xff];
  const pool = [[1, 0, 1, 65], [7, 0, 1], [5, 0, 0, 0, 0, 0, 0, 0, 0], []];
  const text = (value: string): number[] =>
    u16(pool.push([1, ...u16(Buffer.byteLength(value)), ...Buffer.from(value)]));
  const add = (...entry: number[]): number[] => u16(pool.push(entry));
  const ref: Ref = (name, type) => add(9, ...add(7, ...text("a/Query")), ...add(12, ...text(name), ...text(type)));
  const codeAttribute = (code: number[]): number[] => [
    0,
    1,
    ...text("Code"),
    0,
    0,
    ...u16(code.length + 12),
    0,
    9,
    0,
    9,
    0,
    0,
    ...u16(code.length),
    ...code,
    0,
    0,
    0,
    0,
  ];
  const members = (all: readonly MemberSpec[]): number[] => [
    ...u16(all.length),
    ...all.flatMap(([name, type, own = Access.public, code]) => [
      ...u16(own),
      ...text(name),
      ...text(type),
      ...(code === undefined ? [0, 0] : codeAttribute(code(ref))),
    ]),
  ];
  const attributes = [0, 1, ...text("Signature"), 0, 0, 0, 2, ...text(signature)];
  const body = [...u16(flags), 0, 2, 0, 2, 0, 0, ...members(fields), ...members(methods), ...attributes];
  return Buffer.from([0xca, 0xfe, 0xba, 0xbe, 0, 0, 0, 61, ...u16(pool.length + 1), ...pool.flat(), ...body]);
}

const object = "Ljava/lang/Object;";
const api = (...methods: MemberSpec[]): Buffer => classFile(Access.interface, object, [], methods);

/** Builds a zip archive whose local headers have no sizes, as with data descriptors. */
function zip(files: Readonly<Record<string, Buffer>>, { isZip64 = false, claimedBytes = 0 } = {}): Buffer {
  const record = (size: number, values: Readonly<Record<number, number>>): Buffer => {
    const bytes = Buffer.alloc(size + 4);
    for (const [at, value] of Object.entries(values)) bytes.writeUInt32LE(value, Number(at));
    return bytes.subarray(0, size);
  };
  let [data, directory] = [Buffer.alloc(0), Buffer.alloc(0)];
  for (const [path, file] of Object.entries(files)) {
    const [name, deflated, bytes] = [Buffer.from(path), deflateRawSync(file), claimedBytes || file.length];
    const extra = isZip64 ? record(20, { 0: 0x100001, 4: bytes, 12: data.length }) : Buffer.alloc(0);
    const sizes = { 20: deflated.length, 24: isZip64 ? 2 ** 32 - 1 : bytes, 42: isZip64 ? 2 ** 32 - 1 : data.length };
    const header = record(46, { 0: 0x02014b50, 10: 8, 28: name.length, 30: extra.length, ...sizes });
    directory = Buffer.concat([directory, header, name, extra]);
    data = Buffer.concat([data, record(30, { 0: 0x04034b50, 26: name.length }), name, deflated]);
  }
  const end64 = [record(56, { 0: 0x06064b50, 40: directory.length, 48: data.length }), record(20, { 0: 0x07064b50 })];
  const end = record(22, { 0: 0x06054b50, ...(isZip64 ? {} : { 12: directory.length, 16: data.length }) });
  return Buffer.concat([data, directory, ...(isZip64 ? end64 : []), end]);
}

function jar(name: string, bytes: Buffer): string {
  writeFileSync(join(folder, name), bytes);
  return join(folder, name);
}

const generate = (...inputs: string[]): string => generateModule(inputs, { optional: false, lossless: true });

test("reads zip and zip64 archives, also after a launch script", () => {
  for (const isZip64 of [false, true]) {
    const archive = zip({ a: Buffer.from("one"), b: Buffer.from("two") }, { isZip64 });
    const entries = readZip(Buffer.concat([Buffer.from("#!/bin/sh\n"), archive]));
    assert.equal(entries.get("b")?.(3).toString(), "two");
  }
});

test("does not inflate more than the limit or the declared size", () => {
  const files = { bomb: Buffer.alloc(100_000) };
  assert.throws(() => readZip(zip(files)).get("bomb")?.(1000), /more than 1000 bytes/);
  assert.throws(() => readZip(zip(files, { claimedBytes: 10 })).get("bomb")?.(1000), RangeError);
});

test("names a corrupt jar or class file", () => {
  assert.throws(() => generate(jar("text.jar", Buffer.alloc(99)), "a.Api"), /text\.jar: it is not a zip archive/);
  const cut = jar("cut.jar", zip({ "a/Api.class": api().subarray(0, 30) }));
  assert.throws(() => generate(cut, "a.Api"), /a\/Api\.class in .*cut\.jar: it is truncated or corrupt/);
});

test("names missing classes, and finds them in further jars, Spring Boot jars and folders", () => {
  const user = classFile(0, "La/Base;", [["role", "La/Role;"]]);
  const first = jar("api.jar", zip({ "a/Api.class": api(["find", "()La/User;"]), "a/User.class": user }));
  assert.throws(
    () => generate(first, "a.Api"),
    /a\.Base \(the superclass of a\.User\)\n {2}a\.Role \(a\.User\.role\)\nAdd/,
  );
  assert.throws(() => generate(first, "Api"), /Api is not in the jars.*\n {2}a\.Api$/);
  const library = zip({ "a/Base.class": classFile(0, object, [["id", "J"]]) });
  mkdirSync(join(folder, "classes/a"), { recursive: true });
  jar("classes/a/Role.class", classFile(Access.enum, object, [["ADMIN", "La/Role;", Access.enum]]));
  const text = generate(
    first,
    jar("boot.jar", zip({ "BOOT-INF/lib/x.jar": library })),
    join(folder, "classes"),
    "a.Api",
  );
  assert.match(text, /id: implicit\(int64\),\s+role: implicit\(nullable\(Role\)\)/);
});

test("reads the jars of a folder, and of lib/*", () => {
  mkdirSync(join(folder, "lib"));
  jar("lib/api.jar", zip({ "a/Api.class": api(["find", "()La/User;"]) }));
  jar("lib/model.jar", zip({ "a/User.class": classFile(0, object, [["id", "J"]]) }));
  for (const name of ["README", "._api.jar"]) jar(`lib/${name}`, Buffer.from("text"));
  for (const path of ["lib", "lib/*"]) assert.match(generate(join(folder, path), "a.Api"), /id: implicit\(int64\)/);
});

test("warns of corrupt and missing classes that the interface does not require", () => {
  const files = {
    "a/Api.class": api(["count", "(La/Paging;)I"]),
    "a/Paging.class": classFile(Access.abstract, object, []),
    "a/Exotic.class": classFile(0, "La/Paging;", [["order", "Loptional/Order;"]]),
    "a/Cut.class": api().subarray(0, 30),
    "a/._Api.class": Buffer.from("resource fork"),
  };
  const warnings: string[] = [];
  const options = { optional: false, lossless: true, onWarning: (text: string) => void warnings.push(text) };
  assert.match(generateModule([jar("optional.jar", zip(files)), "a.Api"], options), /order: implicit\(nullable\(any/);
  assert.equal(warnings.length, 2);
  assert.match(warnings.join(), /optional\.Order \(a\.Exotic\.order\).*a\/Cut\.class/s);
  const requiring = (type: string): string =>
    generate(jar("required.jar", zip({ ...files, "a/Api.class": api(["count", `(La/Paging;L${type};)I`]) })), "a.Api");
  assert.throws(() => requiring("a/Exotic"), /These classes are missing:\n {2}optional\.Order/);
  assert.throws(() => requiring("a/Cut"), /a\/Cut\.class in .*: it is truncated or corrupt/);
});

test("declares the given exception classes and their subclasses for every method", () => {
  const files = {
    "a/Api.class": api(["pay", "()V"], ["find", "()V^La/BizException;"]),
    "a/BizException.class": classFile(0, "Ljava/lang/RuntimeException;", [["code", "I"]]),
    "a/NoCreditException.class": classFile(0, "La/BizException;", []),
    "a/User.class": classFile(0, object, []),
    "a/LateException.class": classFile(0, "Lcommon/BaseException;", []),
  };
  const path = jar("unchecked.jar", zip(files));
  const [contract] = loadJava([path, "a.BizException", "a.Api", "java.lang.IllegalStateException"]);
  for (const name of ["pay", "find"]) {
    assert.deepEqual(Object.keys(contract?.methods[name]?.errors ?? {}), ["biz", "noCredit", "illegalState"]);
  }
  assert.throws(() => generate(path, "a.BizException"), /No interface is given/);
  assert.throws(() => generate(path, "a.Api", "a.User"), /a\.User is not an interface or exception/);
  assert.throws(() => generate(path, "a.Api", "a.BisException"), /a\.BisException is not in the jars/);
  assert.throws(() => generate(path, "a.Api", "a.LateException"), /missing:\n {2}common\.BaseException/);
});

test("ends types that grow or inherit without end", () => {
  const nested = classFile(0, `<T:TT;>La/Nested<TT;>;`, [["next", "La/Nested<Ljava/util/List<TT;>;>;"]]);
  const files = { "a/Api.class": api(["get", "()La/Nested<Ljava/lang/String;>;"]), "a/Nested.class": nested };
  assert.match(generate(jar("nested.jar", zip(files)), "a.Api"), /export const StringListListNested\b/);
});

test("passes the type arguments of an abstract class to its subclasses", () => {
  const files = {
    "a/Api.class": api(["get", "()La/Either<Ljava/lang/String;Ljava/lang/Long;>;"]),
    "a/Either.class": classFile(Access.abstract, `<L:${object}R:${object}>${object}`, []),
    "a/Side.class": classFile(Access.abstract, `<X:${object}Y:${object}>La/Either<TY;TX;>;`, []),
    "a/Right.class": classFile(0, `<T:${object}>La/Side<TT;${object}>;`, [["value", "TT;"]]),
  };
  const text = generate(jar("either.jar", zip(files)), "a.Api");
  assert.match(text, /LongRight\w* = message\(\{\s+value: implicit\(nullable\(int64\)\)/);
});

test("leaves out subclasses that exceed the limits of unions and declared errors", () => {
  const kindWith = (length: number): unknown => {
    const files: Record<string, Buffer> = { "a/Api.class": api(["get", "()La/Base;^La/Base;"]) };
    files["a/Base.class"] = classFile(Access.abstract, object, []);
    for (let i = 0; i < length; i++) files[`a/Sub${i}.class`] = classFile(0, "La/Base;", []);
    const [contract] = loadJava([jar("many.jar", zip(files)), "a.Api"]);
    const codec = contract?.methods["get"]?.response as Codec<unknown>;
    const { type } = (codec.schema as { readonly of: { readonly type: string } }).of;
    return [type, Object.keys(contract?.methods["get"]?.errors ?? {}).length].join();
  };
  assert.deepEqual([kindWith(255), kindWith(256)], ["union,256", "struct,1"]);
});

test("takes only collections for collections", () => {
  const flags = classFile(0, `${object}Ljava/util/Formattable;`, [["bits", "Ljava/util/BitSet;"]]);
  const files = { "a/Api.class": api(["get", "()La/Flags;"]), "a/Flags.class": flags };
  assert.match(generate(jar("flags.jar", zip(files)), "a.Api"), /bits: implicit\(nullable\(any\)\)/);
});

test("turns no name into code", () => {
  const name = '*/evil()"`${evil()}\n\\';
  const files = {
    "a/Api.class": api([name, `(La/${name};)La/struct;`], ["__proto__", "()V"]),
    [`a/${name}.class`]: classFile(0, object, [
      [name, "I"],
      ["__proto__", "I"],
    ]),
    "a/struct.class": classFile(Access.enum, object, [[name, "I", Access.enum]]),
  };
  const text = generate(jar("evil.jar", zip(files)), "a.Api");
  const code = text.replaceAll(/\/\*\*.*?\*\/|\/\/[^\n]*|"(?:[^"\\\n]|\\.)*"|`(?:[^`\\$]|\\.|\$(?!\{))*`/gs, "");
  assert.doesNotMatch(code, /evil|__proto__|const struct/);
});

test("builds contracts at run time, with zero defaults for the primitives of a record", () => {
  const point = classFile(0, "Ljava/lang/Record;", [
    ["x", "J"],
    ["next", "La/Point;"],
    ["cache", "I", Access.transient],
  ]);
  const observer = "Lorg/apache/dubbo/common/stream/StreamObserver<La/Point;>;";
  const methods = api(["move", "(La/Point;)V"], ["watch", `(I${observer})V`], ["chat", `(${observer})${observer}`]);
  const [contract] = loadJava([jar("point.jar", zip({ "a/Api.class": methods, "a/Point.class": point })), "a.Api"]);
  assert.deepEqual(
    Object.values(contract?.methods ?? {}).map(({ kind }) => kind),
    ["unary", "server_stream", "bidi"],
  );
  const codec = contract?.methods["move"]?.request as Codec<unknown>;
  assert.deepEqual(codec.decode(codec.encode({ next: { x: 1 } })), { x: 0n, next: { x: 1n, next: null } });
});

/** The inputs for a class with the fields `size` and `tags`, and with these constructors. */
function queryWith(...constructors: [descriptor: string, code: (ref: Ref) => number[]][]): string[] {
  const methods = constructors.map(([descriptor, code]): MemberSpec => ["<init>", descriptor, Access.public, code]);
  const query = classFile(
    0,
    object,
    [
      ["size", "I"],
      ["tags", "Ljava/util/List;"],
    ],
    methods,
  );
  return [jar("query.jar", zip({ "a/Api.class": api(["find", "(La/Query;)V"]), "a/Query.class": query })), "a.Api"];
}

const [loadThis, loadFirstInt] = [0x2a, 0x1b];
const setSize = (ref: Ref, ...push: number[]): number[] => [loadThis, ...push, Op.putfield, ...ref("size", "I")];

test("makes a constant initializer the default, also at run time", () => {
  const inputs = queryWith(["()V", (ref) => [...setSize(ref, Op.bipush, 20), Op.return]]);
  assert.match(generate(...inputs), /size: optional\(i32, \{ default: 20 \}\),\s+tags: implicit/);
  const codec = loadJava(inputs)[0]?.methods["find"]?.request as Codec<unknown>;
  assert.deepEqual(codec.decode(codec.encode({})), { size: 20, tags: null });
});

test("takes no argument for an initializer, and no constant that only one of several constructors sets", () => {
  const fromArgument = (ref: Ref): number[] => [...setSize(ref, loadFirstInt), Op.return];
  const constant = (ref: Ref): number[] => [...setSize(ref, Op.bipush, 20), Op.return];
  const text = generate(...queryWith(["(I)V", fromArgument], ["(J)V", constant]));
  assert.match(text, /message\(\{\s+size: implicit\(i32\)/);
});

test("names the fields of a constructor that is corrupt or does not end", () => {
  const corrupt: ((ref: Ref) => number[])[] = [
    () => [Op.sipush, 1],
    () => [Op.getstatic, 0xff, 0xff],
    () => [Op.lookupswitch, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 0xff, 0xf0],
    (ref) => [loadThis, Op.invokespecial, ...ref("<init>", "()V")],
  ];
  for (const code of corrupt) {
    const warnings: string[] = [];
    const onWarning = (message: string): void => void warnings.push(message);
    const text = generateModule(queryWith(["()V", code]), { optional: false, lossless: true, onWarning });
    assert.match(text, /initializer that Pipit cannot read.*\s+size: implicit\(i32\)/);
    assert.match(warnings.join(), /:\n {2}a\.Query\.size\n {2}a\.Query\.tags$/);
  }
});

/** Generates a module in which `a.Api` has these overloads of `find`. Those of `a.Other` never change. */
function moduleWithOverloads(...parameters: string[]): string {
  const methods = parameters.map((types): MemberSpec => ["find", `(${types})V`]);
  const files = { "a/Api.class": api(...methods), "a/Other.class": api(["find", "(Z)V"]) };
  return generate(jar("overloads.jar", zip(files)), "a.Other", "a.Api");
}

/** Writes a module over an older one, and returns the lines about moved names. The file changes only if there are none. */
async function movedNames(oldText: string, newText: string, check = false): Promise<string[]> {
  const out = join(folder, "api.gen.ts");
  writeFileSync(out, oldText);
  const terminal: Partial<Terminal> = { async print() {} };
  const lines = await writeModule(newText, { out, check } as CommandOptions, terminal as Terminal).then(
    () => [],
    (error: Error) => error.message.split("\n  ").slice(1),
  );
  assert.equal(readFileSync(out, "utf8"), lines.length > 0 ? oldText : `${newText}\n`);
  return lines;
}

test("neither of two interfaces with one simple name gets that name", () => {
  const text = generate(
    jar("twins.jar", zip({ "a/Api.class": api(["find", "()V"]), "b/Api.class": api(["find", "()V"]) })),
    "a.Api",
    "b.Api",
  );
  assert.deepEqual(text.match(/\w+(?= = service\()/g), ["AApi", "BApi"]);
});

for (const [change, older, newer, move] of [
  ["adds a shorter overload", ["I"], ["I", ""], "find(). find(int) is now findWithInt"],
  ["reorders its overloads", ["I", "J"], ["J", "I"], "find(long). find(int) is now findWithInt"],
  ["removes the shortest overload", ["I", "IJ"], ["IJ"], "find(int, long). find(int) is gone"],
  ["adds a longer overload", ["I"], ["IJ", "I"], undefined],
  ["removes a longer overload", ["I", "IJ"], ["I"], undefined],
  ["changes a method's parameters", ["I"], ["IJ"], undefined],
  ["changes nothing", ["I", ""], ["I", ""], undefined],
] as const) {
  test(`${move ? "keeps" : "replaces"} the module if Java ${change}`, async () => {
    const lines = await movedNames(moduleWithOverloads(...older), moduleWithOverloads(...newer));
    assert.deepEqual(lines, move ? [`a.Api.find now calls ${move}`] : []);
  });
}

test("finds a moved name with --check, and after Git or a formatter has changed the old module", async () => {
  const [older, newer] = [moduleWithOverloads("I"), moduleWithOverloads("I", "")];
  const expected = ["a.Api.find now calls find(). find(int) is now findWithInt"];
  assert.deepEqual(await movedNames(older, newer, true), expected);
  for (const changed of [
    older.replaceAll("\n", "\r\n"),
    older.replaceAll(/"(java|a\.\w+)"/g, "'$1'").replaceAll(/^ {4}/gm, "\t\t"),
    older.replaceAll("`{\n", "`{\n<<<<<<< HEAD\n"),
  ]) {
    assert.deepEqual(await movedNames(changed, newer), expected);
  }
});

test("warns once of the streams whose Java name is overloaded, and of no other method", () => {
  const observer = "Lorg/apache/dubbo/common/stream/StreamObserver<Ljava/lang/String;>;";
  function warningsFor(...methods: MemberSpec[]): string[] {
    const files = { "a/Api.class": api(...methods), "a/Other.class": api(["watch", "(Z)V"]) };
    const warnings: string[] = [];
    const options = { optional: false, lossless: true, onWarning: (text: string) => void warnings.push(text) };
    generateModule([jar("streams.jar", zip(files)), "a.Api", "a.Other"], options);
    return warnings;
  }
  const watch: MemberSpec = ["watch", `(I${observer})V`];
  assert.deepEqual(warningsFor(watch, ["watchAll", `(${observer})V`], ["find", "(I)V"], ["find", "(J)V"]), []);
  const [warning = "", ...others] = warningsFor(watch, ["watch", "(J)V"], ["watch", `(${observer})${observer}`]);
  assert.match(warning, /a Java name of its own:\n {2}a\.Api\.watch\(int\)\n {2}a\.Api\.watch\(java\.lang\.String\)$/);
  assert.deepEqual(others, []);
});
