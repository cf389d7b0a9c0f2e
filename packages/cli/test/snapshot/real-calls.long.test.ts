// Real calls are the oracle of `pipit check`: a client of the old contract calls a server of the new one.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Method, Unary } from "@pipit/core";
import * as fc from "fast-check";
import { bool, createClient, createServer, isRpcError, RpcError, service, tcp, unary } from "pipit";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { findingsOf } from "./findings-of.ts";
import { codecs, editsOf, type Type, validators } from "./random-edits.ts";

const seed = 1;
const methodsWith = {
  request: ({ schema }: Type): Method => unary(schema, bool),
  reply: ({ schema }: Type): Method => unary(bool, schema),
  error: ({ schema }: Type): Method => unary(bool, bool, { errors: { Declared: schema } }),
};
const parts = ["request", "reply", "error"] as const;
type Part = (typeof parts)[number];

function passes(old: Method, now: Method): boolean {
  return !findingsOf(old, now).some(({ level }) => level === "breaking" || level === "not judged");
}

interface Change {
  readonly title: string;
  readonly old: Method;
  readonly now: Method;
  readonly values: readonly unknown[];
}

/** Sends each value as the given part of a call, natively and over HTTP. Returns the failures. */
async function failuresOf(part: Part, changes: readonly Change[]): Promise<string[]> {
  const contract = (i: number, m: Method) => service(`S${i}`, { m: m as Unary<unknown, unknown> });
  let value: unknown;
  function m(): unknown {
    if (part === "error") throw new RpcError("not_found", "Declared", { error: "Declared", data: value });
    return part === "reply" ? value : true;
  }
  const server = createServer();
  for (const [i, { now }] of changes.entries()) server.handle(contract(i, now), { m });
  const { port } = await server.listen({ host: "127.0.0.1", transport: [tcp(), http()] });
  const client = createClient({ target: `127.0.0.1:${port}` });
  const failures: string[] = [];
  try {
    for (const [i, { title, old, values }] of changes.entries()) {
      const Old = contract(i, old);
      for (const caller of [client.service(Old), createFetchClient(Old, { url: `http://127.0.0.1:${port}` })]) {
        for (value of values) {
          await caller.m(part === "request" ? value : true, { timeoutMs: 60_000 }).catch((error: unknown) => {
            const isDeclared = isRpcError(error) && error.code === "not_found" && error.data !== undefined;
            if (!isDeclared) failures.push(`${title}: ${String(error)}`);
          });
        }
      }
    }
    return failures;
  } finally {
    await client.close();
    await server.close();
  }
}

for (const [name, library] of Object.entries({ codecs, validators })) {
  for (const [i, part] of parts.entries()) {
    test(`${name}: if the check passes an edit of the ${part}, no call fails`, async (t) => {
      const changed = editsOf(library).filter(([old, now]) => old.text !== now.text);
      const passed = fc
        .sample(changed, { seed: seed + i, numRuns: 200 })
        .map(([old, now]) => ({
          title: `from ${old.text} to ${now.text}`,
          old: methodsWith[part](old),
          now: methodsWith[part](now),
          values: fc.sample((part === "request" ? old : now).values, { seed, numRuns: 6 }),
        }))
        .filter(({ old, now }) => passes(old, now));
      t.diagnostic(`${passed.length} of 200 edits passed`);
      assert.ok(passed.length >= 20);
      assert.deepEqual(await failuresOf(part, passed), []);
    });
  }

  test(`${name}: a new optional field passes, at any depth`, () => {
    const notStrict = fc.constantFrom(...library.objects.slice(0, 2));
    const wrappers = fc.array(fc.constantFrom(...library.wrappers), { maxLength: 3 });
    const property = fc.property(editsOf(library), notStrict, wrappers, ([a, b], object, outer) => {
      const nest = (inner: Type): Type => outer.reduce((of, wrap) => wrap(of), inner);
      const [old, now] = [nest(object({ a })), nest(object({ a, b: library.optional(b) }))];
      return Object.values(methodsWith).every((methodWith) => passes(methodWith(old), methodWith(now)));
    });
    fc.assert(property, { seed, numRuns: 100 });
  });
}

test("if the check passes a change of idempotency, no call fails", async () => {
  const methods = (["none", "safe", "idempotent", "once"] as const).map((idempotency) =>
    unary(bool, bool, { idempotency }),
  );
  const changes = methods.flatMap((old) =>
    methods.map((now) => ({ title: `${old.idempotency} to ${now.idempotency}`, old, now, values: [true] })),
  );
  assert.deepEqual(
    await failuresOf(
      "request",
      changes.filter(({ old, now }) => passes(old, now)),
    ),
    [],
  );
});

test("both callers do fail after a breaking change", async () => {
  const [text, number] = [validators.leaves[1]?.[0], validators.leaves[0]?.[0]] as [Type, Type];
  for (const part of parts) {
    const change = {
      title: part,
      old: methodsWith[part](text),
      now: methodsWith[part](number),
      values: [part === "request" ? "" : 1],
    };
    assert.equal((await failuresOf(part, [change])).length, 2);
  }
});
