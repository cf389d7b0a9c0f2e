/// <reference lib="esnext.temporal" />
// Temporal values in the commands. peers/validators/temporal.test.ts has Valibot and ArkType.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import type { Codec } from "pipit";
import { parseProto, protobuf } from "pipit/protobuf";
import { importModule } from "../../src/contracts/import-module.ts";
import { pipit } from "../pipit.ts";
import { writeIn } from "../project.ts";
import { type Library, projectFolder, testTemporalCommands, writeContract } from "./temporal.ts";

const codecs: Library = {
  name: "codecs",
  imports: 'import { string, struct, temporal } from "pipit";',
  object: (fields) => `struct(${fields})`,
  instance: (className) => `temporal(${className})`,
  text: "string",
};

testTemporalCommands(codecs);
const zod: Library = {
  name: "Zod",
  imports: `import * as z from "${import.meta.resolve("zod")}";`,
  object: (fields) => `z.object(${fields})`,
  instance: (className) => `z.instanceof(${className})`,
  text: "z.string()",
};
testTemporalCommands(zod);
testTemporalCommands({ ...zod, name: "Zod, described", instance: (name) => `z.instanceof(${name}).describe("When")` });

test("an exported .thrift has a string for each Temporal class", async (t) => {
  const folder = projectFolder(t);
  const [contract, idl] = [writeContract(folder, "echo.ts", codecs), join(folder, "echo.thrift")];
  assert.equal((await pipit(["export", contract, idl])).code, 0);
  assert.equal(readFileSync(idl, "utf8").match(/\d: (?:\w+ )?string /g)?.length, 8);
  assert.equal((await pipit(["check", contract, idl])).code, 0);
});

test("a generated module takes an Instant and a Duration", async (t) => {
  const folder = projectFolder(t);
  const text = `syntax = "proto3";
      import "google/protobuf/duration.proto";
      import "google/protobuf/timestamp.proto";
      message Lease { google.protobuf.Timestamp at = 1; google.protobuf.Duration ttl = 2; }`;
  const proto = writeIn(folder, "lease.proto", text);
  const { out } = await pipit(["generate", proto, "--int64=number"]);
  const { Lease } = (await importModule(writeIn(folder, "lease.ts", out))) as { Lease: Codec<{ ttl: unknown }> };
  const lease = { at: new Temporal.Instant(-1n), ttl: Temporal.Duration.from("PT90M") };
  const format = protobuf(Lease, parseProto(text), "Lease");
  const bytes = format.encode(Lease.decode(Lease.encode(lease)));
  // The bytes of `at { seconds: -1 nanos: 999999999 } ttl { seconds: 5400 }`.
  assert.equal(Buffer.from(bytes).toString("hex"), "0a1108ffffffffffffffffff0110ff93ebdc03120308982a");
  assert.deepEqual(format.decode(bytes).ttl, { seconds: 5400, nanos: 0 });
});

test("a snapshot that 2.0 wrote of a schema that converts text to a Temporal class is not stale", async (t) => {
  const folder = projectFolder(t);
  const source = `import { service, unary } from "pipit";
    import * as z from "${import.meta.resolve("zod")}";
    const Day = z.instanceof(Temporal.PlainDate);
    const decode = (text) => Temporal.PlainDate.from(text);
    const Days = z.object({
      codec: z.codec(z.string(), Day, { decode, encode: String }),
      piped: z.string().transform(decode).pipe(Day.optional()).optional(),
      preprocessed: z.preprocess(decode, Day),
    });
    export const Calendar = service("test.Calendar", { book: unary(Days, z.string()) });`;
  const snapshot = fileURLToPath(new URL("temporal-snapshot.json", import.meta.url));
  const { code, out, errors } = await pipit(["check", writeIn(folder, "calendar.ts", source), snapshot]);
  assert.equal(code, 0, out + errors);
});
