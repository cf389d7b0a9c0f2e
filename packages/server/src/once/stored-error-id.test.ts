import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { RpcError, service, unary } from "@pipit/core";
import { ListeningTransport } from "../../test/support/listening-transport.ts";
import { createServer } from "../create-server.ts";
import { memoryReplyStore } from "./memory-reply-store.ts";

const Orders = service("once.Orders", { place: unary<string, string>({ idempotency: "once" }) });

test("the stored error of a cancelled handler names an id only if onError has got it", async () => {
  const errors: Record<string, Error> = {
    bug: new TypeError("no address"),
    abort: new DOMException("aborted", "AbortError"),
    abortUnderJest: Object.assign(runInNewContext("new Error()") as Error, { name: "AbortError" }),
  };
  const ids: string[] = [];
  const server = createServer({
    replyStore: memoryReplyStore(),
    overloadProtection: false,
    onError: (_, { id }) => ids.push(id),
  }).handle(Orders, {
    place: (kind, { signal }) =>
      new Promise<never>((_, reject) => {
        signal.addEventListener("abort", () => reject(errors[kind] ?? assert.fail(kind)));
      }),
  });
  const transport = new ListeningTransport();
  await server.listen({ transport });
  async function retryOf(kind: string): Promise<string | undefined> {
    const place = () => transport.call(Orders.methods.place, kind, { idempotencyKey: kind });
    place().handler?.onCancel(new RpcError("cancelled", "The caller left"));
    await new Promise((resolve) => setImmediate(resolve));
    return place().error?.message;
  }
  assert.match(String(await retryOf("abort")), /cancelled or timed out$/);
  assert.match(String(await retryOf("abortUnderJest")), /cancelled or timed out$/);
  assert.equal(ids.length, 0);
  assert.equal(await retryOf("bug"), `The handler failed, error id ${ids[0]}`);

  // No retry can get the error of a call without a key.
  transport.call(Orders.methods.place, "bug").handler?.onCancel(new RpcError("cancelled", "The caller left"));
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(ids.length, 1);
  await server.close();
});
