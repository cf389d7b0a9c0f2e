// The spelling of attachment names on the wire. `peers/calls-suite.ts` shows that Java finds them.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient } from "@pipit/client";
import { string } from "@pipit/codec";
import { type CallOptions, Metadata, service, unary } from "@pipit/core";
import { dubbo } from "@pipit/dubbo";
import { createServer } from "@pipit/server";
import { once } from "node:events";
import { type AddressInfo, connect, createServer as createRelay } from "node:net";
import { AttachmentNames } from "../src/calls/attachment-names.ts";

const Orders = service("demo.Orders", { find: unary(string, string) });

/** Makes a call over `dubbo://`, and returns the spellings of `tenantid` in its request and its reply. */
async function spellingsOf(options: CallOptions, defaults?: CallOptions): Promise<string[]> {
  const transport = dubbo({ protocol: "dubbo" });
  await using server = createServer().handle(Orders, {
    find(_, { metadata, trailers }) {
      trailers.set("TenantID", "south");
      return metadata.text("tenantid") ?? "";
    },
  });
  const { port } = await server.listen({ transport });
  let seen = "";
  const relay = createRelay((front) => {
    const back = connect(port, "127.0.0.1");
    for (const socket of [front, back])
      socket.on("data", (bytes) => (seen += bytes.toString("latin1"))).on("error", () => undefined);
    front.pipe(back).pipe(front);
  }).listen(0, "127.0.0.1");
  await once(relay, "listening");
  try {
    const target = `127.0.0.1:${(relay.address() as AddressInfo).port}`;
    await using client = createClient({ target, transport, defaults });
    assert.equal(await client.service(Orders).find("A7", options), "north");
  } finally {
    relay.close();
  }
  return seen.match(/tenantid/gi) ?? [];
}

const rows: readonly (readonly [what: string, options: CallOptions, defaults?: CallOptions])[] = [
  ["in an object", { metadata: { tenantId: "north" } }],
  ["beside bytes", { metadata: { tenantId: "north", key: Uint8Array.of(1) } }],
  ["in the defaults", { metadata: { zone: "eu" } }, { metadata: new Metadata({ tenantId: "north" }) }],
  ["over the defaults", { metadata: { tenantId: "north" } }, { metadata: { TENANTID: "west" } }],
];
for (const [what, options, defaults] of rows) {
  test(`a name ${what} is sent once, as it was set`, async () => {
    assert.deepEqual(await spellingsOf(options, defaults), ["tenantId", "TenantID"]);
  });
}

test("the last spelling counts, and a copy has its own", () => {
  const names = new AttachmentNames();
  const original = new Metadata({ tenantId: "north", userId: "7" });
  const copy = new Metadata(original).set("tenantid", "south");
  assert.equal(names.headerFor(original), '{"tenantid":"tenantId","userid":"userId"}');
  assert.equal(names.headerFor(copy), '{"userid":"userId"}');
});

test("the option takes precedence, and the names that Dubbo reads stay in lower case", () => {
  const metadata = new Metadata({ TRACEID: "7", "rowKey-bin": Uint8Array.of(1), Token: "t", _TO: "1", zone: "eu" });
  assert.equal(new AttachmentNames(["traceId"]).headerFor(metadata), '{"traceid":"traceId","rowkey":"rowKey"}');
});
