// Clients that protoc generates send values of every exported shape to a Zod server, which returns them.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import * as fc from "fast-check";
import { createServer, service, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { parseProto, type ProtoService } from "pipit/protobuf";
import * as z from "zod";
import { protoFormat } from "../../../src/idl/proto/proto-format.ts";
import {
  allLeaves,
  containers,
  messages,
  modifiers,
  plainObject,
  type Sample,
} from "../../../test/idl/proto/random-validators.ts";
import { callerJson } from "./caller-json.ts";
import { createWorkspace } from "./workspace.ts";

const seed = 1;
const { folder, runPython, runGo } = createWorkspace("shapes", "shapes.proto");

const nothing: Sample = { text: "void", schema: z.void(), values: fc.constant(undefined), examples: [undefined] };
const int = allLeaves.find(({ text }) => text === "int") as Sample;
const shapes = [...allLeaves, ...containers.map((container) => container(int))];
const samples = [
  nothing,
  ...shapes,
  ...shapes.flatMap((shape) => modifiers.map((modifier) => plainObject(modifier(shape)))),
  ...(await fc.sample(messages, { seed, numRuns: 40 })),
];

const methods = samples.map(({ schema }, i) => [`echo${i}`, unary(schema, schema)] as const);
const Shapes = service("shapes.Shapes", Object.fromEntries(methods));
const callsBySample = await Promise.all(
  samples.map(async ({ text, schema, examples, values }, i) => {
    const all = [...examples, ...(await fc.sample(values, { seed, numRuns: 4 }))];
    return all.map((value) => ({ i, text, value, parsed: schema.parse(value) }));
  }),
);
const calls = callsBySample.flat();

/** Removes each property that is `undefined`, which a server treats as absent. */
function withoutUndefined(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutUndefined);
  if (typeof value !== "object" || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value;
  const entries = Object.entries(value).filter(([, part]) => part !== undefined);
  return Object.fromEntries(entries.map(([key, part]) => [key, withoutUndefined(part)]));
}

let received: unknown[] = [];
function echo(request: unknown): unknown {
  // The handler returns the value as the caller wrote it. The server adds the defaults to the reply.
  const { value } = calls[received.length] as (typeof calls)[number];
  received.push(structuredClone(request));
  return value;
}
const server = createServer().handle(Shapes, Object.fromEntries(methods.map(([name]) => [name, echo])));
let address: string;

before(async () => {
  const { text, problems } = protoFormat.exportFile(
    { contracts: [Shapes], names: new Map() },
    "shapes.proto",
    () => undefined,
  );
  assert.deepEqual(problems, []);
  const rpcs = (parseProto(text).services.get(Shapes.name) as ProtoService).methods;
  const inJson = calls.map(({ i, value, parsed }) => {
    const { name, request, response } = rpcs[i] as (typeof rpcs)[number];
    return { method: name, request: callerJson(request, value), reply: callerJson(response, parsed) };
  });
  const proto = join(folder, "shapes.proto");
  writeFileSync(proto, text);
  writeFileSync(join(folder, "calls.json"), JSON.stringify(inJson));
  address = `127.0.0.1:${(await server.listen({ host: "127.0.0.1", transport: grpc({ proto }) })).port}`;
});

after(() => server.close());

for (const [language, run] of Object.entries({ Python: runPython, Go: runGo })) {
  test(`${language}: values of each shape arrive intact, and absent, null, [] and zero stay distinct`, async (t) => {
    received = [];
    assert.equal(await run(address), "");
    for (const [i, { text, parsed }] of calls.entries())
      assert.deepEqual([text, received[i]], [text, withoutUndefined(parsed)]);
    assert.equal(received.length, calls.length);
    t.diagnostic(`${calls.length} calls of ${samples.length} methods`);
  });
}
