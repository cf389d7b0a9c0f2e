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
writeFileSync(join(folder, "payments.ts"), codeBlock("docs/generate.md", "Payments as Generated"));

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

  for (const transport of [tcp, grpc]) {
    const client = createClient({ target: `127.0.0.1:${port}`, transport: transport() });
    t.after(() => client.close());
    const options = { idempotencyKey: transport.name };
    const call = (contract: UntypedService, method: string, given = {}) =>
      client.call(contract.methods[method]!, { cents: 450 }, given);
    const charge = () => call(Payments, "charge", options);
    const expected = { paymentId: paymentId + 1 };
    assert.deepEqual([await charge(), await charge(), await call(Payments, "last")], [expected, expected, expected]);
    // A client that still has the generated contract cannot know that its key has an effect.
    await assert.rejects(async () => call(original.Payments, "charge", options), /Declare idempotency: "once"/);
  }
  assert.equal(emitWarning.mock.callCount(), 0);
});
