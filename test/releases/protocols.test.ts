import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { after, test, type TestContext } from "node:test";
import { run } from "../../tooling/run.ts";
import type { ClientCommand } from "./programs/shop-client.ts";
import type { Protocol } from "./programs/shop.ts";
import { Releases } from "./releases.ts";
import { keys, shopsIn } from "./shops.ts";
import { pairs, peer } from "./sources.ts";

/* Processes of the peer release and of today call each other over every protocol. */

const releases = new Releases([peer]);
const shops = shopsIn(releases);
after(() => releases[Symbol.asyncDispose]());

const all: readonly Protocol[] = ["native", "grpc", "thrift", "thrift-compact", "dubbo", "triple"];
const withMetadata: readonly Protocol[] = ["native", "grpc", "dubbo", "triple"];

/** The result of each scenario, and the protocols that support it. */
const expectations: readonly (readonly [ClientCommand["scenario"], readonly Protocol[], unknown])[] = [
  ["unary", all, [true, true]],
  ["large", all, [true, true, true, true, true]],
  ["oneway", all, { text: "noted" }],
  [
    "errors",
    all,
    [
      { code: "failed_precondition", error: "soldOut", data: { left: 3 }, message: "Sold out" },
      { code: "not_found", message: "No such item" },
    ],
  ],
  ["metadata", withMetadata, { trace: [0, 128, 255], hasDeadline: true, trailer: "t1" }],
  [
    "repeatedMetadata",
    withMetadata,
    { code: "aborted", message: "asked,asked-bin: a,b 1", trailers: "told,told-bin: a,b 1" },
  ],
  [
    "streams",
    ["native", "grpc", "triple"],
    {
      leftAt: 10,
      count: 1000,
      sum: { count: 6 },
      chat: [{ text: "A" }, { text: "B" }],
      failed: { code: "aborted", message: "The chat has failed" },
    },
  ],
  ["health", withMetadata, "serving"],
  ["watchHealth", ["grpc"], ["SERVING", "SERVING", "SERVICE_UNKNOWN"]],
];

/** Starts a proxy to `first` that closes the connection within the first order's reply. Later ones go to `later`. */
async function loseFirstReply(t: TestContext, first: string, later: string): Promise<string> {
  let isLost = false;
  const proxy = createServer((client) => {
    const [host, port] = (isLost ? later : first).split(":");
    const server = connect(Number(port), host);
    for (const socket of [client, server]) socket.on("error", () => undefined);
    client.on("close", () => server.destroy()).pipe(server);
    server.on("data", (chunk: Buffer) => {
      const replyAt = isLost ? -1 : chunk.indexOf("run 1");
      if (replyAt === -1) return void client.write(chunk);
      isLost = true;
      client.end(chunk.subarray(0, replyAt));
      server.pause();
    });
  }).listen(0, "127.0.0.1");
  t.after(() => proxy.close());
  await once(proxy, "listening");
  return `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

for (const [client, server] of pairs) {
  const pair = `a client of ${client} and a server of ${server}`;

  for (const [scenario, protocols, expected] of expectations) {
    for (const protocol of protocols) {
      test(`${protocol}: ${scenario} between ${pair}`, async () => {
        const target = [await shops.serve(server, { protocol })];
        assert.deepEqual(await shops.call(client, { protocol, target, scenario }), expected);
      });
    }
  }

  for (const protocol of withMetadata) {
    test(`${protocol}: a repeated key runs once between ${pair}, also if the client is replaced`, async () => {
      const target = [await shops.serve(server, { protocol })];
      for (const [i, key] of keys.entries()) {
        for (const caller of [client, client, server]) {
          const reply = await shops.call(caller, { protocol, target, scenario: "place", key });
          assert.deepEqual({ key, caller, reply }, { key, caller, reply: { text: `run ${i + 1} at ${server}` } });
        }
      }
    });

    test(`${protocol}: a stored error is marked between ${pair}`, async () => {
      const target = [await shops.serve(server, { protocol })];
      const error = { code: "failed_precondition", error: "soldOut", data: { left: 1 }, message: `run 1 at ${server}` };
      assert.deepEqual(await shops.call(client, { protocol, target, scenario: "declinedTwice" }), [
        { ...error, hasTrailer: false, hasHint: false },
        { ...error, hasTrailer: true, hasHint: true },
      ]);
    });
  }

  const withAgent = { protocol: "grpc", userAgent: "shop/1.0" } as const;
  for (const how of [...(["native", "grpc", "triple"] as const).map((protocol) => ({ protocol })), withAgent]) {
    const { protocol } = how;
    const name = Object.values(how).join(" as ");
    test(`${name}: a once call whose reply is lost does not run twice between ${pair}`, async (t) => {
      const place = (address: string, key: string) =>
        shops.call(client, { ...how, target: [address], scenario: "place", key });
      const start = () => shops.serve(server, { protocol });
      const [same, replaced, replacement] = [await start(), await start(), await start()];
      const firstRun = { text: `run 1 at ${server}` };
      assert.deepEqual(await place(await loseFirstReply(t, same, same), "a"), firstRun);
      // Another server does not have the stored reply, so the client must not send the call there.
      const failed = await place(await loseFirstReply(t, replaced, replacement), "a");
      assert.match(JSON.stringify(failed), /unavailable/);
      assert.deepEqual(await place(replacement, "b"), firstRun);
    });
  }

  test(`grpc: the command of ${client} imports the contract of a server of ${server} by reflection`, async () => {
    const address = await shops.serve(server, { protocol: "grpc" });
    const { ok, output } = await run("node", [releases.command(client), "import", address], {
      timeoutMs: 60_000,
    });
    assert.ok(ok, output);
    assert.match(output, /service\("earlier\.Streams"/u);
  });

  test(`native: metadata above the limit of either side fails one call between ${pair}`, async () => {
    const raised = { maxMetadataBytes: 32 * 1024 };
    const command = { protocol: "native", scenario: "largeMetadata" } as const;
    const expected = ["invalid_argument", "internal", "8000"];
    const plain = [await shops.serve(server, { protocol: "native" })];
    assert.deepEqual(await shops.call(client, { ...command, ...raised, target: plain }), expected);
    const target = [await shops.serve(server, { protocol: "native", limits: raised })];
    assert.deepEqual(await shops.call(client, { ...command, target }), expected);
    assert.deepEqual(await shops.call(client, { ...command, ...raised, target }), ["9000", "1", "8000"]);
  });

  test(`grpc: requests are streamed with a custom user agent between ${pair}`, async () => {
    const target = [await shops.serve(server, { protocol: "grpc" })];
    assert.deepEqual(await shops.call(client, { protocol: "grpc", target, scenario: "userAgent" }), [
      { count: 1 },
      { count: 2 },
    ]);
  });
}

// Today's servers append a mark to this refusal. It takes both sides to spare the second server.
for (const [client, server] of [...pairs, ["today", "today"] as const]) {
  for (const protocol of ["dubbo", "thrift", "thrift-compact"] as const) {
    test(`${protocol}: a client of ${client} reads the refusal for size of a server of ${server}`, async () => {
      const start = () => shops.serve(server, { protocol, limits: { maxReceiveMessageBytes: 2000 } });
      const target = [await start(), await start()];
      assert.deepEqual(await shops.call(client, { protocol, target, scenario: "tooLarge" }), [
        { code: "resource_exhausted", namesLimit: true, attempt: client === server ? 1 : 2 },
        10,
      ]);
    });
  }
}

const combinations = [
  ["today", peer, "today"],
  [peer, peer, "today"],
  [peer, "today", peer],
] as const;
for (const [client, lacking, having] of combinations) {
  for (const protocol of all) {
    const servers = `from a server of ${lacking} to one of ${having}`;
    test(`${protocol}: a client of ${client} fails over ${servers} for a new method or service`, async () => {
      const target = [
        await shops.serve(lacking, { protocol }),
        await shops.serve(having, { protocol, upgraded: true }),
      ];
      assert.deepEqual(await shops.call(client, { protocol, target, scenario: "failover" }), {
        usedBoth: true,
        runs: [1, 2, 3, 4, 5, 6, 7, 8],
      });
    });
  }
}
