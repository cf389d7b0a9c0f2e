import assert from "node:assert/strict";
import { test } from "node:test";
import { dubbo } from "@pipit/dubbo";
import { createClient, createServer, memoryReplyStore, Metadata, RpcError, service, string, unary } from "pipit";

const Bank = service("demo.Bank", { charge: unary(string, string, { idempotency: "once" }) });

for (const protocol of ["dubbo", "triple"] as const) {
  test(`${protocol}: a gateway that passes the name of Java's application on keeps its idempotency key`, async () => {
    let runs = 0;
    await using server = createServer({ replyStore: memoryReplyStore() }).handle(Bank, {
      charge: () => `run ${++runs}`,
    });
    const { port } = await server.listen({ transport: dubbo({ protocol }) });
    await using client = createClient({ target: `127.0.0.1:${port}`, transport: dubbo({ protocol }) });
    const name = protocol === "dubbo" ? "remote.application" : "tri-consumer-appname";
    for (const metadata of [
      { [name]: "shop" },
      { [name.toUpperCase()]: " shop " },
      new Metadata().append(name, "shop").append(name, "front"),
    ]) {
      assert.equal(await client.service(Bank).charge("5", { metadata, idempotencyKey: "order-7" }), "run 1");
    }
  });

  test(`${protocol}: a reply with oversized attachments fails the call, and an error stays as it is`, async () => {
    const Files = service("demo.Files", { list: unary(string, string) });
    const limits = { maxMetadataBytes: 32 * 1024 };
    await using server = createServer({ limits }).handle(Files, {
      list(folder, { trailers }) {
        trailers.set("cursor", "x".repeat(20_000));
        if (folder === "missing") throw new RpcError("not_found", "No such folder");
        return "a.txt";
      },
    });
    const { port } = await server.listen({ transport: dubbo({ protocol }) });
    const options = { target: `127.0.0.1:${port}`, transport: dubbo({ protocol }) };
    await using client = createClient(options);
    await assert.rejects(client.service(Files).list("docs"), {
      code: "resource_exhausted",
      handled: protocol === "dubbo" ? "yes" : "maybe",
    });
    await assert.rejects(client.service(Files).list("missing"), { code: "not_found" });
    await using raised = createClient({ ...options, limits });
    assert.equal(await raised.service(Files).list("docs"), "a.txt");
  });
}
