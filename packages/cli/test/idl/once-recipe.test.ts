// The manual's recipe for `once` in a generated contract, as printed.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { createClient, createServer, memoryReplyStore, tcp, type UntypedService } from "pipit";
import { grpc } from "pipit/grpc";
import { codeBlock } from "../../../../tooling/manual.ts";
import { modulesFolder } from "../../peers/modules-folder.ts";
import { importModule } from "../../src/contracts/import-module.ts";
import { type Generated, generated } from "./generated.ts";

const folder = modulesFolder();
writeFileSync(
  join(folder, "shop.proto"),
  `syntax = "proto3";
  package shop;
  message ChargeRequest { uint32 cents = 1; }
  message ChargeResponse { uint32 payment_id = 1; }
  service Payments {
    rpc Charge (ChargeRequest) returns (ChargeResponse);
    rpc Last (ChargeRequest) returns (ChargeResponse);
  }`,
);
writeFileSync(join(folder, "payments.ts"), codeBlock("docs/exactly-once-rules.md", "./shop.gen.ts"));

test("a generated service that is declared again runs a duplicate once, and keeps its other methods", async (t) => {
  const emitWarning = t.mock.method(process, "emitWarning", () => {});
  const original = await generated<"Payments">(join(folder, "shop.gen.ts"), join(folder, "shop.proto"));
  const { Payments } = (await importModule(join(folder, "payments.ts"))) as Generated<"Payments">;
  let paymentId = 0;
  const server = createServer({ replyStore: memoryReplyStore() }).handle(Payments, {
    charge: () => ({ paymentId: ++paymentId }),
    last: () => ({ paymentId }),
  });
  const { port } = await server.listen({ transport: [tcp(), grpc()] });
  t.after(() => server.close());

  // A client that still has the generated contract sends its key too.
  const contracts: UntypedService[] = [Payments, original.Payments];
  for (const transport of [tcp, grpc]) {
    const client = createClient({ target: `127.0.0.1:${port}`, transport: transport() });
    t.after(() => client.close());
    for (const [index, contract] of contracts.entries()) {
      const call = (method: string, options = {}) => client.call(contract.methods[method]!, { cents: 450 }, options);
      const options = { idempotencyKey: `${transport.name} ${index}` };
      const expected = { paymentId: paymentId + 1 };
      const replies = [await call("charge", options), await call("charge", options), await call("last")];
      assert.deepEqual(replies, [expected, expected, expected]);
    }
  }
  assert.equal(emitWarning.mock.callCount(), 0);
});
