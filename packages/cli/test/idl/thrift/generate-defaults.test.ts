// An absent Thrift field decodes to its default, and is passed on as absent. packages/cli/peers/thrift-go has real Go.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { type Codec, createClient, createServer, forward, type Service, service, struct, unary } from "pipit";
import { loadThrift, parseThrift, thrift, thriftCodec } from "pipit/thrift";
import { z } from "zod";
import { modulesFolder } from "../../../peers/modules-folder.ts";
import { generated, pipit } from "../generated.ts";

const text = `enum Mode { SLOW = 1, FAST = 2 }
  struct Point { 1: required i32 x, 2: optional i32 y = 2, 3: optional i32 z }
  union Owner { 1: string user = "root", 2: i32 group }
  struct Upload {
    1: optional bool verify = true
    2: Mode mode = Mode.FAST
    3: optional i64 size = 5
    4: optional binary salt = "ab"
    5: optional list<string> tags = ["new"]
    6: optional set<i32> ports = [80]
    7: optional map<Mode, map<string, double>> rates = { Mode.SLOW: { "a": 1.5 } }
    8: optional Point origin = { "x": 1 }
    9: optional Owner owner = { "group": 7 }
    10: optional list<Upload> parts = []
    11: optional string note
  }
  service Files { Upload put(1: Upload upload) i32 list_all(1: string prefix, 2: i32 limit = 10) }`;
const defaults = {
  verify: true,
  mode: "fast",
  size: 5n,
  salt: Uint8Array.of(97, 98),
  tags: ["new"],
  ports: new Set([80]),
  rates: new Map([["slow", { a: 1.5 }]]),
  origin: { x: 1, y: 2 },
  owner: { type: "group", value: 7 },
  parts: [],
};

const folder = modulesFolder();
const path = join(folder, "files.thrift");
writeFileSync(path, text);
const idl = parseThrift(text);
const loaded = (options = {}) => loadThrift(path, options)["Files"] ?? assert.fail();
const contracts = { generated: (await generated<"Files">(join(folder, "files.ts"), path)).Files, loaded: loaded() };
/** Shows which fields were sent. */
const Absent = (await generated<"Files">(join(folder, "absent.ts"), path, "--no-defaults")).Files;

const uploadOf = ({ methods }: Service) => methods["put"]?.request as Codec<Record<string, unknown>>;
const sentIn = (bytes: Uint8Array): unknown => thriftCodec(uploadOf(Absent)).decode(bytes);
const empty = Uint8Array.of(0);

for (const [name, Files] of Object.entries(contracts)) {
  const Upload = uploadOf(Files);

  test(`${name}: absent fields decode to their defaults, and are sent only if they were received or changed`, () => {
    const codec = thriftCodec(Upload);
    assert.deepEqual(codec.encode({}), empty);
    const upload = codec.decode(empty) as typeof defaults;
    assert.deepEqual(upload, defaults);
    assert.deepEqual(codec.encode(upload), empty);
    assert.deepEqual(sentIn(codec.encode({ ...upload })), defaults);
    upload.verify = false;
    upload.tags.push("big");
    (upload.rates.get("slow") ?? assert.fail()).a = 2;
    const changed = { verify: false, tags: ["new", "big"], rates: new Map([["slow", { a: 2 }]]) };
    assert.deepEqual(sentIn(codec.encode(upload)), changed);
    const set = { verify: true, parts: [{ size: 5n }], note: "a" };
    assert.deepEqual(sentIn(codec.encode(codec.decode(codec.encode(set)))), set);
  });

  test(`${name}: a value that was stored without defaults opens with them, and Thrift omits them again`, () => {
    assert.deepEqual(Upload.schema, uploadOf(Absent).schema);
    const upload = Upload.decode(uploadOf(Absent).encode({ verify: false }));
    assert.deepEqual(upload, { ...defaults, verify: false });
    assert.deepEqual(sentIn(thriftCodec(Upload).encode(upload)), { verify: false });
  });

  test(`${name}: a default that differs from that of the file in use is sent`, () => {
    const codec = thriftCodec(Upload, parseThrift(text.replace("verify = true", "verify = false")), "Upload");
    for (const upload of [{}, codec.decode(empty)]) assert.deepEqual(sentIn(codec.encode(upload)), { verify: true });
  });

  test(`${name}: a gateway sees defaults, and passes absent fields and arguments on as absent`, async () => {
    const [seen, received]: [unknown[], unknown[]] = [[], []];
    await using backend = createServer().handle(Absent, {
      put: (upload: unknown) => (received.push(upload), upload),
      listAll: (request: unknown) => received.push(request),
    });
    const behind = await backend.listen({ host: "127.0.0.1", transport: thrift() });
    await using toBackend = createClient({ target: `127.0.0.1:${behind.port}`, transport: thrift() });
    await using gateway = createServer().handle(Files, forward(toBackend, Files));
    gateway.use((request, next) => (seen.push(request.streaming || request.message), next(request)));
    const { port } = await gateway.listen({ host: "127.0.0.1", transport: thrift() });
    await using client = createClient({ target: `127.0.0.1:${port}`, transport: thrift() });
    assert.deepEqual(await client.service(Absent)["put"]?.({ size: 5n }), { size: 5n });
    await client.service(Absent)["listAll"]?.({ prefix: "a" });
    assert.deepEqual(seen, [defaults, { prefix: "a", limit: 10 }]);
    assert.deepEqual(received, [{ size: 5n }, { prefix: "a" }]);
  });
}

test("loadThrift follows its options, and leaves out a default that its type cannot hold", () => {
  assert.deepEqual(thriftCodec(uploadOf(loaded({ defaults: false }))).decode(empty), {});
  const huge = parseThrift(
    `struct A { 1: i64 small = 1, 2: list<i64> huge = [9007199254740993] } service S { A put(1: A it) }`,
  );
  const decoded = (int64: "number" | "string") =>
    thriftCodec(uploadOf(loadThrift(huge, { int64 })["S"] ?? assert.fail())).decode(empty);
  assert.deepEqual(decoded("number"), { small: 1 });
  assert.deepEqual(decoded("string"), { small: "1", huge: ["9007199254740993"] });
});

test("a module whose fields stay absent is not replaced by one that gives them defaults", async () => {
  const { code, errors } = await pipit("generate", path, "--out", join(folder, "absent.ts"));
  const fields = ["files.Point.y", ...Object.keys(defaults).map((key) => `files.Upload.${key}`), "the argument limit"];
  assert.equal(code, 1);
  assert.match(errors, /is kept.*--no-defaults/);
  assert.equal(errors.split("\n  ")[1], fields.join(", "));
});

test("a validator gets the default, and an omitted field is still sent as absent", () => {
  const Upload = z.object({ verify: z.boolean(), tags: z.array(z.string()), owner: z.unknown() });
  const { verify, tags, owner } = defaults;
  assert.deepEqual(thriftCodec(Upload, idl, "Upload").decode(empty), { verify, tags, owner });
  // Only `mode` lacks the keyword `optional`.
  assert.deepEqual(sentIn(thriftCodec(Upload.partial(), idl, "Upload").encode({})), { mode: "fast" });
});

test("a validator's optional field stays absent, as in proto2, so a partial update sees what was sent", async () => {
  for (const [verify, expected] of [
    [z.boolean().optional(), {}],
    [z.boolean().nullish(), {}],
    [z.boolean().nullable().default(null), { verify: null }],
    [z.boolean().optional().transform(String), { verify: "undefined" }],
  ] as const) {
    const Patch = z.object({ verify });
    assert.deepEqual(thriftCodec(Patch, idl, "Upload").decode(empty), expected);
    const seen: unknown[] = [];
    const Files = service("Files", { put: unary(Patch, struct({})) });
    await using server = createServer().handle(Files, { put: (patch) => (seen.push(patch), {}) });
    const { port } = await server.listen({ host: "127.0.0.1", transport: thrift({ idl }) });
    await using client = createClient({ target: `127.0.0.1:${port}`, transport: thrift() });
    await client.service(Absent)["put"]?.({});
    assert.deepEqual(seen, [expected]);
  }
});

test("a server does not start if its validator has another default than the file", async () => {
  const listen = async (verify: z.ZodType): Promise<void> => {
    const Files = service("Files", { put: unary(z.object({ verify }), struct({})) });
    await using server = createServer().handle(Files, { put: () => ({}) });
    await server.listen({ host: "127.0.0.1", transport: thrift({ idl }) });
  };
  await assert.rejects(listen(z.boolean().default(false)), /verify: .* arrives as true if a caller omits it/);
  for (const verify of [z.boolean(), z.boolean().default(true)]) await listen(verify);
});

test("a field that a validator does not declare gets no default", () => {
  const declared = { mode: z.string(), verify: z.boolean() };
  for (const Upload of [z.strictObject(declared), z.looseObject(declared)])
    assert.deepEqual(thriftCodec(Upload, idl, "Upload").decode(empty), { mode: "fast", verify: true });
  const ping = parseThrift("struct Ping { 1: optional string note, 2: optional bool verify = true }");
  for (const Ping of [z.strictObject({}), z.looseObject({}), z.record(z.string(), z.string())])
    assert.deepEqual(thriftCodec(Ping, ping, "Ping").decode(empty), {});
  // This validator may read any field.
  assert.deepEqual((thriftCodec(z.unknown(), idl, "Upload").decode(empty) as typeof defaults).tags, ["new"]);
});

test("an optional field stays absent if its default is out of range for its type", async () => {
  const text = `struct Style {
      1: optional i32 color = 0xFFFFFFFF
      2: optional list<byte> masks = [255]
      3: optional i16 width = -32768
    }
    service Styles { Style put(1: Style style) }`;
  const path = join(folder, "styles.thrift");
  writeFileSync(path, text);
  const { Styles } = await generated<"Styles">(join(folder, "styles.ts"), path);
  const types = [uploadOf(Styles), uploadOf(loadThrift(path)["Styles"] ?? assert.fail()), z.unknown()];
  for (const Style of types) {
    const codec = thriftCodec(Style, parseThrift(text), "Style");
    assert.deepEqual(codec.encode({}), empty);
    assert.deepEqual(codec.decode(empty), { width: -32768 });
  }
});
