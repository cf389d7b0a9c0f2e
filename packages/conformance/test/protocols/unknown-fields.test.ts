// Only gRPC, Thrift and Dubbo pass `$unknown` through a server. same-result/secrets.test.ts searches replies for it.
import assert from "node:assert/strict";
import { test } from "node:test";
import * as p from "pipit";
import { z } from "zod";
import { blank, contractsFromCodecs } from "../same-result/contracts.ts";
import { deploy } from "../same-result/deployment.ts";
import { isThirdParty, native, routeNamed, routes } from "../same-result/routes.ts";
import { overEveryTransport } from "../support/every-transport.ts";
import type { Untyped } from "../support/random-schemas.ts";

const Account = p.message({ account: p.i32 });
const contracts = contractsFromCodecs({ account: { struct: p.array(Account), zod: z.unknown() } }).struct;

/** A field that no contract declares, with the value 99. */
const fields = {
  protobuf: Uint8Array.of(0x78, 99),
  thrift: Uint8Array.of(8, 0, 15, 0, 0, 0, 99),
};

for (const route of [native, ...routes].filter((one) => !isThirdParty(one))) {
  const keeps = route.keepsUnknownFields === true;
  test(`${route.name} ${keeps ? "keeps" : "removes"} $unknown in requests and replies`, async (t) => {
    const deployment = await deploy(route, contracts);
    t.after(() => deployment.close());
    const { api, handlers } = deployment;
    const $unknown = route.encoding === "thrift" ? fields.thrift : fields.protobuf;
    const sent = { v: [{ account: 5, $unknown }] };
    const expected = keeps ? sent : { v: [{ account: 5 }] };
    const received: unknown[] = [];

    handlers.set("requestAccount", (request) => (received.push(request), blank));
    await api.requestAccount(sent);
    handlers.set("replyAccount", () => sent);
    received.push(await api.replyAccount(blank));
    assert.deepEqual(received.splice(0), [expected, expected]);
    assert.equal(sent.v[0]?.$unknown, $unknown, "the handler's own object is not changed");

    if (route.encoding === "thrift" || route.lacks?.includes("requestItem") === true) return;
    handlers.set("requestItemAccount", async (items) => {
      for await (const item of items) received.push(item);
      return blank;
    });
    // A long item stays encoded until the handler reads it.
    const long = { v: Array.from({ length: 2000 }, () => sent.v[0]) };
    await api.requestItemAccount([sent, long, long]);
    const expectedLong = { v: long.v.map(() => expected.v[0]) };
    assert.deepEqual(received, [expected, expectedLong, expectedLong]);
  });
}

test("a reply that was stored with $unknown for a gRPC caller lacks it for a native duplicate", async (t) => {
  const deployment = await deploy(routeNamed("gRPC"), contracts);
  t.after(() => deployment.close());
  const reply = { v: [{ account: 5, $unknown: fields.protobuf }] };
  deployment.handlers.set("onceAccount", () => reply);
  const call = (api: Untyped): Promise<unknown> => api.onceAccount(blank, { idempotencyKey: "one" });
  assert.deepEqual([await call(deployment.api), await call(deployment.api)], [reply, reply]);
  assert.deepEqual(await call(deployment.nativeApi), { v: [{ account: 5 }] });
});

const $unknown = fields.protobuf;
const unknownCase = { type: "$unknown", value: $unknown };
const missingCase = { type: "$unknown", value: new Uint8Array() };

const types: Readonly<Record<string, readonly [type: Untyped, sent: unknown, arrives: unknown]>> = {
  "a union loses the bytes of its unknown case": [p.union({ a: Account, $unknown: p.bytes }), unknownCase, missingCase],
  "a loose schema loses $unknown": [
    z.object({ any: z.unknown() }),
    { any: [{ a: 1, $unknown }, unknownCase] },
    { any: [{ a: 1 }, missingCase] },
  ],
  "a refined schema loses $unknown inside a Map": [
    z.map(z.string(), z.looseObject({ a: z.number() })).refine(({ size }) => size > 0),
    new Map([["key", { a: 1, $unknown }]]),
    new Map([["key", { a: 1 }]]),
  ],
  "a checked message loses $unknown before its validator runs": [
    p.checked(Account, z.strictObject({ account: z.number() })),
    { account: 5, $unknown },
    { account: 5 },
  ],
  "cbor({ toJSON: false }) loses $unknown, and so does an any beside it": [
    p.struct({ raw: p.cbor({ toJSON: false }), any: p.any }),
    { raw: { a: 1, $unknown }, any: { a: 2, $unknown } },
    { raw: { a: 1 }, any: { a: 2 } },
  ],
  "a record keeps the key $unknown": [p.record(p.bytes), { $unknown }, { $unknown }],
  "text under the key $unknown stays": [p.any, { $unknown: "text" }, { $unknown: "text" }],
};

for (const [name, [type, sent, arrives]] of Object.entries(types)) {
  test(name, () => {
    const contract = p.service("unknown.Fields", { swap: p.unary(type, type) });
    let request: unknown;
    const handlers = { swap: (given: unknown) => ((request = given), sent) };
    return overEveryTransport({ contract, handlers }, async (client: Untyped, transport) => {
      const reply: unknown = await client.swap(sent);
      assert.deepEqual([request, reply], [arrives, arrives], transport);
    });
  });
}
