import assert from "node:assert/strict";
import { test } from "node:test";
import { issuesDetail } from "@pipit/core/internal";
import { array, createClient, createServer, date, issuesOf, RpcError, service, string, struct, unary } from "pipit";
import { udp } from "pipit/transport-udp";
import { parseProto, protobuf } from "pipit/protobuf";
import { z } from "zod";
import { isJson, overEveryTransport } from "../../../packages/conformance/test/support/every-transport.ts";
import { failure } from "../../../packages/conformance/test/support/outcome.ts";
import type { Untyped } from "../../../packages/conformance/test/support/random-schemas.ts";

const proto = parseProto(`
  syntax = "proto3";
  message BadRequest {
    message FieldViolation { string field = 1; string description = 2; string reason = 3; }
    repeated FieldViolation field_violations = 1;
  }`);
const Violation = struct({ field: string, description: string, reason: string });
const BadRequest = protobuf(struct({ fieldViolations: array(Violation) }), proto, "BadRequest");
const violation = { field: "lines[2].price", description: "é".repeat(100), reason: "" };
const issue = { path: ["lines", 2, "price"], message: violation.description };
const { typeUrl, value } = issuesDetail([issue]);
const errorWith = (bytes: Uint8Array): RpcError =>
  new RpcError("invalid_argument", "", { details: [{ typeUrl, value: bytes }] });

test("issues are sent as a google.rpc.BadRequest, and read from one", () => {
  assert.deepEqual(BadRequest.decode(value), { fieldViolations: [violation] });
  assert.deepEqual(issuesOf(errorWith(BadRequest.encode({ fieldViolations: [{ ...violation, reason: "LOW" }] }))), [
    issue,
  ]);
});

test("issuesOf returns nothing for other values and for truncated details", () => {
  for (const other of [undefined, new Error("a"), new RpcError("internal", "a")]) assert.deepEqual(issuesOf(other), []);
  for (let end = 0; end < value.length; end++) assert.deepEqual(issuesOf(errorWith(value.subarray(0, end))), []);
  assert.deepEqual(issuesOf(errorWith(new Uint8Array(400).fill(255))), []);
});

const fieldNames = (length: number): string[] => Array.from({ length }, (_, i) => `field${i}`);
const formOf = <T>(length: number, value: T): Record<string, T> =>
  Object.fromEntries(fieldNames(length).map((name) => [name, value]));
const setupOf = (schema: Untyped): Untyped => ({
  contract: service("issues.Form", { save: unary(schema, z.void()) }),
  handlers: { save() {} },
});

test("an empty form gets an issue for each field: 35 on every transport, and 100 over HTTP", async () => {
  for (const length of [35, 100]) {
    await overEveryTransport(setupOf(z.object(formOf(length, z.string()))), async (client: Untyped, transport) => {
      if (length === 100 && !isJson(transport)) return;
      const fields = issuesOf(await failure(client.save({}))).map(({ path }) => path[0]);
      assert.deepEqual(fields, fieldNames(length), transport);
    });
  }
});

test("fields with several issues leave room for the first issue of later fields", () => {
  const Form = z.object(formOf(25, z.string().min(8).regex(/\d/).regex(/[A-Z]/)));
  const { value: bytes } = issuesDetail(Form.safeParse(formOf(25, "")).error?.issues ?? []);
  assert.deepEqual([...new Set(issuesOf(errorWith(bytes)).map(({ path }) => path[0]))], fieldNames(25));
});

test("a datagram that has no room for all issues carries the first eight", async () => {
  const { contract, handlers } = setupOf(z.object(formOf(100, z.string("Required"))));
  await using server = createServer().handle(contract, handlers);
  const { port } = await server.listen({ transport: udp() });
  await using client = createClient({ target: `127.0.0.1:${port}`, transport: udp() });
  assert.equal(issuesOf(await failure((client.service(contract) as Untyped).save({}))).length, 8);
});

test("an invalid Date, which the client cannot send, is an issue of its field", async () => {
  for (const schema of [z.array(z.object({ "due at": z.date() })), array(struct({ "due at": date }))]) {
    await overEveryTransport(setupOf(schema), async (client: Untyped, transport) => {
      const [found, ...others] = issuesOf(await failure(client.save([{ "due at": new Date("") }])));
      assert.deepEqual([found?.path, others], [[0, "due at"], []], transport);
      assert.match(found?.message ?? "", /valid date/i);
    });
  }
});
