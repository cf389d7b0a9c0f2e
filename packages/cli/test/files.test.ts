// Files in `pipit call`, `export` and `check`.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, type TestContext, test } from "node:test";
import { pathToFileURL } from "node:url";
import { clientStream, createServer, type Service, serverStream, service, tcp, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { z } from "zod";
import { root } from "../../../tooling/repository.ts";
import { protoFormat } from "../src/idl/proto/proto-format.ts";
import { pipit } from "./pipit.ts";
import { outputOf, serveEcho } from "./validators/echo.ts";

const folder = mkdtempSync(join(tmpdir(), "pipit-files-"));
after(() => rmSync(folder, { recursive: true }));
symlinkSync(join(root, "node_modules"), join(folder, "node_modules"), "junction");
const [cat, page, contract, proto] = ["cat=1.jpg", "page.txt", "api.mjs", "api.proto"].map((name) =>
  join(folder, name),
) as [string, string, string, string];
writeFileSync(cat, "meow");
writeFileSync(page, "");
writeFileSync(
  contract,
  `import { clientStream, service, unary } from "pipit";
  import * as z from "zod";
  export const Album = service("test.Album", {
    add: unary(z.object({ at: z.date(), photo: z.file(), scan: z.object({ pages: z.array(z.file()) }) }), z.string()),
    collect: clientStream(z.string(), z.string()),
    get: unary(z.object({}), z.object({ pages: z.array(z.file()) })),
  });`,
);

const describeFile = async (file: File): Promise<string> => `${file.name} (${file.type}): ${await file.text()}`;

async function serveAlbum(t: TestContext): Promise<string> {
  const { Album } = (await import(pathToFileURL(contract).href)) as { Album: Service };
  for (const command of ["export", "check"]) {
    const { code, out, errors } = await pipit([command, contract, proto]);
    assert.equal(code, 0, errors);
    assert.doesNotMatch(out + errors, /Not verified/);
  }
  const server = createServer({ reflection: true }).handle(Album, {
    async add({ at, photo, scan }: { at: Date; photo: File; scan: { pages: File[] } }) {
      return [at.getTime(), ...(await Promise.all([photo, ...scan.pages].map(describeFile)))].join("; ");
    },
    collect: () => "",
    get: () => ({ pages: [new File(["tea"], 'a"\n.txt', { type: "text/plain" })] }),
  } as never);
  t.after(() => server.close({ graceMs: 0 }));
  return `127.0.0.1:${(await server.listen({ transport: [tcp(), http(), grpc({ proto, reflection: true })] })).port}`;
}

test("call sends the files of --file over each protocol, with or without the contract", async (t) => {
  const address = await serveAlbum(t);
  const files = [`photo=${cat};type=image/jpeg`, `scan.pages.0=${page}`, `scan.pages.1=${cat}`];
  const request = ["Album/add", '{"at":"1970-01-01T00:00:00.005Z"}', ...files.flatMap((file) => ["--file", file])];
  for (const [target, ...options] of [
    [address],
    [`http://${address}`, "--contract", contract],
    [`grpc://${address}`],
    [address, "--idl", proto],
    [address, "--idl", proto, "--contract", contract],
  ]) {
    const reply = await outputOf("call", target as string, ...request, ...options);
    assert.match(
      reply,
      /"5; cat=1\.jpg \(image\/jpeg\): meow; page\.txt \(\): ; cat=1\.jpg \(\): meow"/,
      options.join(),
    );
  }
});

test("call prints a reply's files alike over each protocol, with or without the contract", async (t) => {
  const address = await serveAlbum(t);
  for (const [target, ...options] of [
    [address],
    [`http://${address}`, "--contract", contract],
    [`grpc://${address}`],
    [address, "--idl", proto, "--contract", contract],
  ]) {
    const reply = await outputOf("call", target as string, "Album/get", ...options);
    assert.deepEqual(JSON.parse(reply), { pages: [{ name: 'a"\n.txt', type: "text/plain", content: "dGVh" }] });
  }
});

test("call sends a request that is a file, and chooses the member of a union that takes one", async (t) => {
  const whole = await serveEcho(t, z.file());
  await outputOf("call", whole.addresses[0], "Echo/take", "--file", `=${cat}`);
  assert.equal(await describeFile(whole.received[0] as File), "cat=1.jpg (): meow");

  const union = await serveEcho(
    t,
    z.union([z.object({ a: z.string(), b: z.string() }), z.object({ a: z.file(), b: z.bigint() })]),
  );
  await outputOf("call", union.addresses[0], "Echo/take", '{"b":"5"}', "--file", `a=${cat}`);
  assert.equal((union.received[0] as { b: unknown }).b, 5n);
});

test("call refuses a --file that it cannot send", async (t) => {
  const address = await serveAlbum(t);
  for (const [method, file, message, ...options] of [
    ["add", "photo", /--file takes FIELD=PATH/],
    ["add", `photo=${folder}`, /there is no file/],
    ["add", `scan.pages.1=${cat}`, /no place for "1"/],
    ["add", `at.year=${cat}`, /no place for "year"/],
    ["add", `foto=${cat}`, /has no field "foto"/],
    ["add", `photo=${cat}`, /With --protojson/, "--idl", proto, "--protojson"],
    ["collect", `=${cat}`, /needs a single request/],
  ] as const) {
    const { code, errors } = await pipit(["call", address, `Album/${method}`, '{"at":""}', "--file", file, ...options]);
    assert.notEqual(code, 0);
    assert.match(errors, message);
  }
});

/** Exports a service over the text `old`, and checks it against the result. */
function exported(methods: Parameters<typeof service>[1], old?: string) {
  const module = { contracts: [service("a.A", methods)], names: new Map() };
  const reader = (text?: string) => (path: string) => (path === "a.proto" && text ? Buffer.from(text) : undefined);
  const { text, problems } = protoFormat.exportFile(module, "a.proto", reader(old));
  const isWritten = problems.length === 0;
  return { text, problems, unverified: isWritten ? protoFormat.unverified(module, "a.proto", reader(text)) : [] };
}

const Empty = z.object({});

test("export writes one PipitFile for all files, verifies them, and changes nothing the next time", () => {
  const fields = { a: z.file().optional(), b: z.instanceof(File).nullable(), c: z.instanceof(Blob).nullish() };
  const methods = {
    put: unary(z.object(fields), Empty),
    get: unary(Empty, z.object({ ...fields, d: z.array(z.file()) })),
    scan: serverStream(z.file(), Empty),
  };
  const { text, ...findings } = exported(methods);
  assert.deepEqual(findings, { problems: [], unverified: [] });
  assert.match(text, /message PipitFile \{\s+string name = 1;\s+string type = 2;\s+bytes content = 3;\s+\}/);
  assert.doesNotMatch(text, /PipitFile\d/);
  assert.equal(exported(methods, text).text, text);
});

test("export refuses a file in an error, a stream's reply or a stream's item", () => {
  const Photo = z.object({ photo: z.file() });
  const errors = { taken: Photo };
  for (const put of [
    serverStream(Empty, Photo),
    clientStream(Empty, Photo),
    unary(Empty, Empty, { errors }),
    clientStream(Photo, Empty),
  ])
    assert.match(
      exported({ put }).problems.join("\n"),
      /^a\.A\/put [\w ]+\.photo: only a single request or a unary reply can hold a file.*$/,
    );
});

test("export refuses to turn a file into another type, or another type into a file", () => {
  const withPhoto = (photo: z.ZodType) => ({ put: unary(z.object({ photo }), Empty) });
  for (const other of [z.string(), z.instanceof(Uint8Array), z.object({ name: z.string() })]) {
    for (const [from, to] of [
      [z.file(), other],
      [other, z.file()],
    ] as const) {
      const { problems, text } = exported(withPhoto(to), exported(withPhoto(from)).text);
      assert.match(problems.join(), /photo/, text);
    }
  }
});
