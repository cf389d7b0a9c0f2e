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

/** The result of a validator that a receiver must get, and the comparison for its value. */
interface Expectation {
  readonly value: unknown;
  readonly issues?: Iterable<{ readonly message: string }>;
  assertSame(actual: unknown, wanted: unknown): void;
}

/** `local` is the validator's result for a value, and `absent` for that value without its `undefined` properties. */
function expectationOf({ local, absent }: Untyped, dropsUndefined: boolean): Expectation {
  const needsKeys = dropsUndefined && absent.issues !== undefined;
  const { value, issues } = dropsUndefined && !needsKeys ? absent : local;
  // The receiver's validator has checked the keys that it needs. Other `undefined` properties may be absent.
  const comparable = needsKeys ? withoutUndefined : (one: unknown): unknown => one;
  return { value, issues, assertSame: (actual, wanted) => assert.deepEqual(comparable(actual), comparable(wanted)) };
}

/**
 * Sends random values of random schemas over every transport, as a request, a reply, a stream item and an error's data.
 * Each must arrive as the validator parses it locally, or be rejected with the validator's issues. For a request, and for
 * any message in JSON, that is the value without its `undefined` properties, if the validator accepts it so.
 */
export async function assertSameValues(schemaOf: (type: Type) => Untyped): Promise<void> {
  const samples = await fc.sample(typesWithValues, { seed, numRuns: count });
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
      const [request, reply] = [expectationOf(parsed, true), expectationOf(parsed, isJson(transport))];
      received = [];
      if (request.issues !== undefined) {
        const error = await failure(call("send", value));
        assert.equal(error.code, "invalid_argument");
        const messages = [...request.issues].slice(0, 8).map(({ message }) => message);
        assert.deepEqual(
          issuesOf(error)
            .slice(0, 8)
            .map(({ message }) => message),
          messages,
        );
      } else {
        await call("send", value);
        request.assertSame(received, [request.value]);
      }
      if (reply.issues !== undefined) {
        const hidden = await failure(call("get"));
        return assert.deepEqual([hidden.code, issuesOf(hidden)], ["internal", []]);
      }
      reply.assertSame(await call("get"), reply.value);
      reply.assertSame((await failure(call("fail"))).data, reply.value);
      if (transport === "UDP") return;
      reply.assertSame(await collect(call("watch", value)), { items: [reply.value, reply.value], error: undefined });
      request.assertSame(received, [request.value, request.value]);
      // fetch cannot stream requests, and http() may drop an `undefined` property from a streamed request.
      if (transport === "fetch" || (transport === "http()" && /: undefined/.test(show(value)))) return;
      await call("upload", [value]);
      request.assertSame(received, [request.value, request.value, request.value]);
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
