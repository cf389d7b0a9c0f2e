// The code that Apache Thrift generates for Go omits an optional field that equals its default.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { createServer, type Service, service, unary } from "pipit";
import { loadThrift, thrift } from "pipit/thrift";
import { z } from "zod";
import { generated } from "../../test/idl/generated.ts";
import { assertCompiles, modulesFolder } from "../modules-folder.ts";

const idl = fileURLToPath(new URL("files.thrift", import.meta.url));
const folder = modulesFolder();
const withDefaults = { verify: true, mode: "fast", folder: "inbox", retries: 3 };
const withZeros = { verify: false, mode: "slow", folder: "", retries: 0 };

/** Returns the uploads that a handler gets from Go. Asserts that Go gets the same values from its echo. */
async function uploadsFromGo(Files: Service): Promise<unknown[]> {
  const uploads: unknown[] = [];
  const put = (upload: unknown): unknown => (uploads.push(upload), upload);
  await using server = createServer().handle(Files, { put } as never);
  const { port } = await server.listen({ host: "127.0.0.1", transport: thrift({ idl }) });
  const { stdout } = await promisify(execFile)(process.env["GO_CLIENT"] as string, [`127.0.0.1:${port}`]);
  const replies = stdout
    .trim()
    .split("\n")
    .map((line): unknown => JSON.parse(line));
  assert.deepEqual(replies, [
    { ...withDefaults, mode: "FAST" },
    { ...withZeros, mode: "SLOW" },
  ]);
  return uploads;
}

const Upload = z.object({ verify: z.boolean(), mode: z.enum(["slow", "fast"]), folder: z.string(), retries: z.int() });
const contracts = {
  "pipit generate": (await generated<"Files">(join(folder, "files.ts"), idl)).Files,
  loadThrift: loadThrift(idl)["Files"] ?? assert.fail(),
  Zod: service("Files", { put: unary(Upload, Upload) }),
  "a method without schemas": service("Files", { put: unary() }),
};

for (const [name, Files] of Object.entries(contracts)) {
  test(`${name}: a handler reads the defaults that Go omits`, async () => {
    assert.deepEqual(await uploadsFromGo(Files), [withDefaults, withZeros]);
  });
}

test("with --no-defaults, the fields that Go omits stay absent", async () => {
  const { Files } = await generated<"Files">(join(folder, "absent.ts"), idl, "--no-defaults");
  assert.deepEqual(await uploadsFromGo(Files), [{}, withZeros]);
});

test("the generated modules compile", () => assertCompiles(folder));
