// Runs in its own process: no client may have been created, which would enable `currentContext`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { currentContext, service, unary } from "@pipit/core";
import { contextEnabled } from "@pipit/core/internal";
import { ListeningTransport } from "../../test/support/listening-transport.ts";
import { createServer } from "../create-server.ts";
import { memoryReplyStore } from "./memory-reply-store.ts";

const Orders = service("first.Orders", { place: unary<string, boolean>({ idempotency: "once" }) });

test("currentContext finds the first call of a server with a replyStore, and other servers do not pay for it", async () => {
  await createServer().close();
  assert.equal(contextEnabled(), false);

  const server = createServer({ overloadProtection: false, replyStore: memoryReplyStore() });
  const transport = new ListeningTransport();
  await server.handle(Orders, { place: (_, context) => Object.is(currentContext(), context) }).listen({ transport });
  assert.equal(transport.call(Orders.methods.place, "", { idempotencyKey: "k" }).replied, true);
  await server.close();
});
