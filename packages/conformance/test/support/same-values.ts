import assert from "node:assert/strict";
import { inspect } from "node:util";
import * as fc from "fast-check";
import { clientStream, issuesOf, serverStream, service, unary } from "pipit";
import { z } from "zod";
import { isJson, overEveryTransport, withoutUndefined } from "./every-transport.ts";
import { collect, failure } from "./outcome.ts";
import { type Type, typesWithValues, type Untyped } from "./random-schemas.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["RUNS"] ?? 60);

/**
 * Sends random values of random schemas over every transport, as a request, a reply, a stream item and an error's data.
 * Each must arrive as the validator parses it locally, or be rejected with the validator's issues. Over JSON, that
 * is the value without its `undefined` properties, if the validator accepts it so.
 */
export async function assertSameValues(schemaOf: (type: Type) => Untyped): Promise<void> {
  const samples = fc.sample(typesWithValues, { seed, numRuns: count });
  const methods: Record<string, Untyped> = {};
  const handlers: Record<string, unknown> = {};
  let received: unknown[] = [];
  const cases = samples.map(({ type, value }, i) => {
    const schema = schemaOf(type);
    methods[`send${i}`] = unary(schema, z.void());
    methods[`get${i}`] = unary(z.void(), schema, { idempotency: "once" });
    methods[`fail${i}`] = unary(z.void(), z.void(), { errors: { taken: schema } });
    methods[`watch${i}`] = serverStream(schema, schema);
    handlers[`send${i}`] = (request: unknown) => void received.push(request);
    handlers[`get${i}`] = () => value;
    handlers[`fail${i}`] = (_: unknown, { error }: Untyped) => Promise.reject(error("taken", value));
    handlers[`watch${i}`] = (request: unknown) => (received.push(request), [value, value]);
    methods[`upload${i}`] = clientStream(schema, z.void());
    handlers[`upload${i}`] = async (items: AsyncIterable<unknown>) =>
      void received.push(...(await collect(items)).items);
    const parse = (given: unknown): Untyped => schema["~standard"].validate(structuredClone(given));
    return { type, value, local: parse(value), absent: parse(withoutUndefined(value)) };
  });
  const invalidCount = cases.filter(({ local }) => local.issues !== undefined).length;
  assert.ok(invalidCount > 0 && invalidCount < count / 2, `${invalidCount} of ${count} values are invalid`);

  await overEveryTransport({ contract: service("values.Random", methods), handlers }, async (client, transport) => {
    async function check(call: (name: string, request?: unknown) => Untyped, { value, ...parsed }: Untyped) {
      const needsKeys = isJson(transport) && parsed.absent.issues !== undefined;
      const local = isJson(transport) && !needsKeys ? parsed.absent : parsed.local;
      // The receiver's validator has checked the keys that it needs. Other `undefined` properties may be absent.
      const comparable = needsKeys ? withoutUndefined : (one: unknown): unknown => one;
      const assertSame = (actual: unknown, wanted: unknown): void =>
        assert.deepEqual(comparable(actual), comparable(wanted));
      received = [];
      if (local.issues !== undefined) {
        const error = await failure(call("send", value));
        assert.equal(error.code, "invalid_argument");
        const messages = [...local.issues].slice(0, 8).map(({ message }) => message);
        assert.deepEqual(
          issuesOf(error)
            .slice(0, 8)
            .map(({ message }) => message),
          messages,
        );
        const hidden = await failure(call("get"));
        return assert.deepEqual([hidden.code, issuesOf(hidden)], ["internal", []]);
      }
      const expected: unknown = local.value;
      await call("send", value);
      assertSame(received, [expected]);
      assertSame(await call("get"), expected);
      assertSame((await failure(call("fail"))).data, expected);
      if (transport === "UDP") return;
      assertSame(await collect(call("watch", value)), { items: [expected, expected], error: undefined });
      assertSame(received, [expected, expected]);
      // fetch cannot stream requests, and http() may drop an `undefined` property from a streamed request.
      if (transport === "fetch" || (transport === "http()" && /: undefined/.test(show(value)))) return;
      await call("upload", [value]);
      assertSame(received, [expected, expected, expected]);
    }
    for (const [i, one] of cases.entries()) {
      const { type, value } = one;
      await check((name, request) => (client[name + i] as Untyped)(request), one).catch((cause: unknown) => {
        throw new Error(`${transport}, SEED=${seed}: ${show(value)} as ${JSON.stringify(type)}`, { cause });
      });
    }
  });
}

function show(value: unknown): string {
  return inspect(value, { depth: 10 });
}
