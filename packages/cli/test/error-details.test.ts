import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { createServer, type ErrorDetail, RpcError, service, unary } from "pipit";
import { z } from "zod";
import { pipit } from "./pipit.ts";

const Orders = service("shop.Orders", {
  place: unary(z.object({ count: z.number().refine((count) => count > 0, "too few") }), z.object({})),
});

/** The lines that `pipit call` prints if the handler fails with `details`. */
async function errorLines(t: TestContext, details: ErrorDetail[], request = '{"count":1}'): Promise<string[]> {
  const server = createServer({ reflection: true }).handle(Orders, {
    place: () => Promise.reject(new RpcError("aborted", "Something has expired", { details })),
  });
  t.after(() => server.close());
  const address = `127.0.0.1:${(await server.listen()).port}`;
  const { code, out, errors } = await pipit(["call", address, "shop.Orders/place", request, "--timeout-ms", "60000"]);
  assert.deepEqual([code, out], [1, ""]);
  return errors.split("\n");
}

function detail(name: string, bytes: string): ErrorDetail {
  return { typeUrl: `type.googleapis.com/${name}`, value: Buffer.from(bytes, "latin1") };
}

test("call prints standard details as ProtoJSON, and unknown or malformed details as base64", async (t) => {
  const [first = "", ...details] = await errorLines(t, [
    detail("google.rpc.BadRequest", "\x0a\x11\x0a\x06coupon\x12\x07expired"),
    detail("google.rpc.ErrorInfo", "\x0a\xc8"),
    detail("shop.Own", "abc"),
  ]);
  assert.match(first, /^aborted: .*Something has expired/);
  assert.deepEqual(details, [
    '{"@type":"type.googleapis.com/google.rpc.BadRequest","fieldViolations":[{"field":"coupon","description":"expired"}]}',
    '{"@type":"type.googleapis.com/google.rpc.ErrorInfo","value":"Csg="}',
    '{"@type":"type.googleapis.com/shop.Own","value":"YWJj"}',
  ]);
});

test("call does not repeat validation issues that the message lists", async (t) => {
  const lines = await errorLines(t, [], '{"count":0}');
  assert.match(lines.join("\n"), /^invalid_argument: .*count.*too few.*$/);
});
