import assert from "node:assert/strict";
import { any, service, unary } from "pipit";
import { isJson, overEveryTransport } from "./every-transport.ts";
import type { Untyped } from "./random-schemas.ts";

/** Checks schemas that have an optional `email` and require at least one key, over each transport that uses JSON. */
export function assertEmptyFormRejected(schemas: readonly Untyped[]): Promise<void> {
  const methods = Object.fromEntries(schemas.map((schema, i) => [`save${i}`, unary(schema, any)]));
  const handlers = Object.fromEntries(
    Object.keys(methods).map((name) => [name, (patch: object) => Object.keys(patch)]),
  );
  const contract: Untyped = service("values.Form", methods);
  return overEveryTransport({ contract, handlers }, async (client: Untyped, transport) => {
    if (!isJson(transport)) return;
    for (const name of Object.keys(methods)) {
      await assert.rejects(client[name]({ email: undefined }), { code: "invalid_argument" }, `${transport} ${name}`);
      assert.deepEqual(await client[name]({ email: "a", name: undefined }), ["email"]);
    }
  });
}
