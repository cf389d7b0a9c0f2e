// Validators with a hand-written `.proto`, whose messages are encoded with the file's fields in camelCase.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer, type Service, service, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { parseProto } from "pipit/protobuf";
import * as v from "valibot";
import { z } from "zod";
import { z as z3 } from "zod/v3";
import { warningsOf } from "../../../tooling/warnings.ts";

const text = z.string().optional();
const Empty = z.object({});

/** Each test names its own package, because a process prints a warning only once. */
function transportOf({ name }: Service): ReturnType<typeof grpc> {
  const proto = parseProto(`syntax = "proto3"; package ${name.split(".")[0]};
    message Line { string gift_note = 1; }
    message Patch { optional string display_name = 1; repeated Line lines = 2; int32 age = 3; }
    message Locked { string locked_by = 1; }
    service Users { rpc Update(Patch) returns (Patch); }`);
  return grpc({ proto });
}

/** Calls `update`, and returns the request that the handler gets. */
async function received(served: Service, request: object, called: Service = served): Promise<unknown> {
  let seen: unknown;
  await using server = createServer().handle(served, { update: (patch: unknown) => ((seen = patch), {}) } as never);
  const { port } = await server.listen({ host: "127.0.0.1", transport: transportOf(served) });
  await using client = createClient({ target: `127.0.0.1:${port}`, transport: transportOf(called) });
  await (client.service(called) as unknown as { update(patch: object): Promise<unknown> }).update(request);
  return seen;
}

test("a gRPC server warns at its start of each field that a validator does not spell in camelCase", async () => {
  const request = z.object({ lines: z.array(z.object({ gift_note: text })) });
  const reply = v.object({ DisplayName: v.optional(v.string()) });
  const errors = { locked: z3.object({ locked_by: z3.string().optional() }) };
  const Users = service("served.Users", { update: unary(request, reply, { errors }) });
  await using server = createServer().handle(Users, { update: () => ({}) });
  assert.deepEqual(await warningsOf(() => server.listen({ host: "127.0.0.1", transport: transportOf(Users) })), [
    'served.Users/update request: Protobuf never sends $.lines[].gift_note. The schema must spell this field "giftNote"',
    'served.Users/update reply: Protobuf never sends $.DisplayName. The schema must spell this field "displayName"',
    'served.Users/update error locked: Protobuf never sends $.locked_by. The schema must spell this field "lockedBy"',
  ]);
});

test("a gRPC client warns of a misspelled field once, and its calls succeed without the field", async () => {
  const usersWith = (field: string): Service =>
    service("called.Users", { update: unary(z.object({ [field]: text }), Empty) });
  const warnings = await warningsOf(async () => {
    for (const name of ["Ada", "Bob"])
      assert.deepEqual(await received(usersWith("displayName"), { display_name: name }, usersWith("display_name")), {});
  });
  assert.equal(warnings.length, 1);
  assert.match(warnings.join(), /request: Protobuf never sends \$\.display_name/);
});

test("a validator that gets every field that it shares with the .proto causes no warning", async () => {
  const rename = (patch: unknown): unknown => ({ display_name: (patch as { displayName: string }).displayName });
  for (const Patch of [
    z.object({ displayName: text, htmlPreview: text }),
    z.object({ displayName: text, display_name: text }),
    z.union([z.object({ display_name: z.string() }), z.object({ displayName: z.string() })]),
    z.preprocess(rename, z.object({ display_name: text })),
    z3.preprocess(rename, z3.object({ display_name: z3.string() })),
  ]) {
    const Users = service("quiet.Users", { update: unary(Patch, Empty) });
    const call = async (): Promise<void> =>
      assert.match(JSON.stringify(await received(Users, { displayName: "Ada" })), /"Ada"/);
    assert.deepEqual(await warningsOf(call), []);
  }
});

test("with a hand-written .proto, an omitted list arrives empty, and a scalar without presence as zero", async () => {
  const Patch = z.object({ displayName: text, lines: z.array(Empty).optional(), age: z.number().default(18) });
  assert.deepEqual(await received(service("partial.Users", { update: unary(Patch, Empty) }), {}), {
    lines: [],
    age: 0,
  });
});
