// Real calls are the oracle of `pipit export` and `pipit check`: a gRPC client of the old file calls the new server.
import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect, isDeepStrictEqual } from "node:util";
import { parseProto, type Proto } from "@pipit/protobuf";
import * as fc from "fast-check";
import { createClient, createServer, isRpcError, service, tcp, unary } from "pipit";
import { grpc } from "pipit/grpc";
import * as z from "zod";
import { protoFormat } from "../../../src/idl/proto/proto-format.ts";
import { findingsOf } from "../../snapshot/findings-of.ts";
import { allLeaves, type Edit, edits, fieldModifiers, plainObject, type Sample } from "./random-validators.ts";

const seed = 1;
const methods = ["first", "second"] as const;
const reader = (text?: string) => () => (text === undefined ? undefined : Buffer.from(text));

/** A module with two methods. Methods with the same request share its message. */
function moduleOf(packageName: string, [first, second]: readonly [Sample, Sample], named: Sample) {
  const methodOf = ({ schema }: Sample) => unary(schema, z.object({}));
  const contract = service(`${packageName}.Api`, { first: methodOf(first), second: methodOf(second) });
  return { contract, contracts: [contract], names: new Map([[named.schema, "Shared"]]) };
}

interface Change {
  readonly title: string;
  readonly old: ReturnType<typeof moduleOf> & { readonly proto: Proto };
  readonly now: ReturnType<typeof moduleOf> & { readonly proto: Proto };
  readonly values: readonly unknown[];
}

/** Edits both methods, or one of them. Returns undefined if the second export or one of the checks stops the edit. */
function passedChange([before, after]: Edit, i: number): Change | undefined {
  const findings = findingsOf(unary(before.schema, z.void()), unary(after.schema, z.void()));
  if (findings.some(({ level }) => level === "breaking")) return undefined;
  const requests = (
    [
      [after, after],
      [before, after],
      [after, before],
    ] as const
  )[i % 3] ?? [after, after];
  const old = moduleOf(`p${i}`, [before, before], before);
  const now = moduleOf(`p${i}`, requests, i % 3 === 0 ? after : before);
  const first = protoFormat.exportFile(old, "a.proto", reader());
  assert.deepEqual(first.problems, [], before.text);
  const { text, problems } = protoFormat.exportFile(now, "a.proto", reader(first.text));
  const isStopped =
    problems.length > 0 ||
    protoFormat.mismatches(now, "a.proto", reader(text)).length > 0 ||
    protoFormat.breaks(now, "a.proto", reader(text), reader(first.text)).length > 0;
  if (isStopped) return undefined;
  return {
    title: `from ${before.text} to ${requests.map((one) => one.text).join(" and ")}`,
    old: { ...old, proto: parseProto(first.text) },
    now: { ...now, proto: parseProto(text) },
    values: before.examples,
  };
}

/** Sends each value natively and over gRPC, and lists those for which the handler does not get the same. */
async function differencesOf(changes: readonly Change[]): Promise<string[]> {
  let received: unknown;
  function handler(request: unknown): Record<string, never> {
    received = structuredClone(request);
    return {};
  }
  const server = createServer();
  for (const { now } of changes) server.handle(now.contract, { first: handler, second: handler });
  const transport = [tcp(), grpc({ proto: changes.map(({ now }) => now.proto) })];
  const target = `127.0.0.1:${(await server.listen({ host: "127.0.0.1", transport })).port}`;
  const native = createClient({ target });
  const deployed = createClient({ target, transport: grpc({ proto: changes.map(({ old }) => old.proto) }) });
  const outcomeOf = (call: Promise<object>): Promise<unknown> =>
    call.then(
      () => ({ received }),
      (error: unknown) => (isRpcError(error) ? error.code : error),
    );
  const differences: string[] = [];
  try {
    for (const { title, old, values } of changes) {
      for (const [method, value] of methods.flatMap((name) => values.map((one) => [name, one] as const))) {
        const options = { timeoutMs: 60_000 };
        const expected = await outcomeOf(native.service(old.contract)[method](value, options));
        const actual = await outcomeOf(deployed.service(old.contract)[method](value, options));
        if (isDeepStrictEqual(actual, expected)) continue;
        differences.push(`${title}: ${method} gave ${inspect({ value, expected, actual }, { depth: null })}`);
      }
    }
    return differences;
  } finally {
    await Promise.all([native.close(), deployed.close()]);
    await server.close();
  }
}

test("if the export and both checks pass an edit, an old gRPC client's values arrive as a native caller's", async (t) => {
  const changed = edits.filter(([old, now]) => old.text !== now.text);
  const ofOneField = allLeaves.flatMap((leaf) =>
    fieldModifiers.map((modifier): Edit => [plainObject(leaf), plainObject(modifier(leaf))]),
  );
  const all = [...ofOneField, ...(await fc.sample(changed, { seed, numRuns: 500 }))];
  const passed = all.flatMap((edit, i) => passedChange(edit, i) ?? []);
  t.diagnostic(`${passed.length} of ${all.length} edits passed`);
  assert.ok(passed.length >= 60);
  assert.deepEqual(await differencesOf(passed), []);
});
