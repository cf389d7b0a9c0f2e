import assert from "node:assert/strict";
import { serverStream, service, unary } from "pipit";
import { z } from "zod";
import { overEveryTransport } from "./every-transport.ts";
import { collect, failure } from "./outcome.ts";

// oxlint-disable-next-line typescript/no-explicit-any -- the contracts are made at run time
type Untyped = any;

const contractOf = (schema: Untyped) =>
  service("values.Entities", {
    get: unary(z.void(), schema, { idempotency: "once" }),
    list: serverStream(z.void(), schema),
    fail: unary(z.void(), z.void(), { errors: { taken: schema } }),
  });

/** Asserts what crosses each transport for `value`: as a reply, a stored reply, a stream item and an error's data. */
export function assertSent(schema: object, value: unknown, expected: unknown): Promise<void> {
  const handlers = {
    get: () => value,
    async *list() {
      yield value;
    },
    fail: (_: unknown, { error }: Untyped) => Promise.reject(error("taken", value)),
  };
  // The client's schema strips nothing, so that it shows what was sent.
  const setup = { contract: contractOf(schema), clientContract: contractOf(z.unknown()), handlers };
  return overEveryTransport(setup, async (client: Untyped, transport) => {
    const get = () => client.get(undefined, { idempotencyKey: transport });
    assert.deepEqual([await get(), await get()], [expected, expected], transport);
    assert.deepEqual((await failure(client.fail())).data, expected, transport);
    if (transport !== "UDP") assert.deepEqual((await collect(client.list())).items, [expected], transport);
  });
}

/** Asserts that the reply `value` fails its call on each transport, and that `onError` gets the cause. */
export function assertNotSent(schema: Untyped, value: unknown, cause: RegExp): Promise<void> {
  const logged: unknown[] = [];
  const contract = service("values.Entities", { get: unary(z.void(), schema) });
  const options = { onError: (error: unknown) => void logged.push(error) };
  return overEveryTransport(
    { contract, handlers: { get: () => value }, options },
    async (client: Untyped, transport) => {
      assert.equal((await failure(client.get())).code, "internal", transport);
      assert.match(String(logged.pop()), cause, transport);
    },
  );
}
