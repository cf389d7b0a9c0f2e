import assert from "node:assert/strict";
import {
  array,
  clientStream,
  oneway,
  type ServerOptions,
  serverStream,
  service,
  string,
  struct,
  u32,
  unary,
} from "pipit";
import { collect, failure } from "../support/outcome.ts";
import { runAtRealPace } from "../support/real-pace.ts";
import type { Guarantee } from "../support/suite.ts";
import type { World } from "../support/world.ts";

const Text = struct({ text: string });
const Count = struct({ count: u32 });

function contractOf(maxRequestBytes: number | undefined, compress = false) {
  const options = { maxRequestBytes, compress };
  return service("laws.Uploads", {
    put: unary(Text, Count, options),
    echo: unary(Text, Text, options),
    follow: serverStream(Text, Count, options),
    putAll: clientStream(Text, Count, options),
    note: oneway(Text, options),
    other: unary(Text, Count),
  });
}

interface Setup {
  /** The `maxRequestBytes` in the contract of each side. */
  readonly atServer: number | undefined;
  readonly atClient: number | undefined;
  readonly compress?: boolean;
  /** The limits of both sides. */
  readonly limits?: ServerOptions["limits"];
}

async function connect(world: World, { atServer, atClient, compress, limits }: Setup) {
  const count = ({ text }: { text: string }) => ({ count: text.length });
  const server = world.server({ limits }).handle(contractOf(atServer, compress), {
    put: count,
    echo: (request) => request,
    follow: (request) => [count(request)],
    async putAll(requests) {
      let total = 0;
      for await (const { text } of requests) total += text.length;
      return { count: total };
    },
    note() {},
    other: count,
  });
  const client = world.client(await world.listen(server), { limits });
  return { server, uploads: client.service(contractOf(atClient, compress)) };
}

const textOf = (length: number) => ({ text: "x".repeat(length) });

/** The native protocol sends these in a short frame, in one that needs credit, and in chunks. */
const lengths = [300, 5000, 70_000];

/** A method's `maxRequestBytes` replaces the message limit for its requests, and for nothing else. */
export const requestLimits: Guarantee = (it) => {
  const needs = ["method limits"] as const;

  it("maxRequestBytes raises the limit of one method's requests", { needs }, async (world) => {
    const limits = { maxMessageBytes: 1000 };
    const { uploads } = await connect(world, { atServer: 80_000, atClient: 80_000, limits });
    for (const length of [5000, 70_000]) {
      assert.deepEqual(await world.run(uploads.put(textOf(length))), { count: length });
      const ofOther = await world.run(failure(uploads.other(textOf(length))));
      const ofReply = await world.run(failure(uploads.echo(textOf(length))));
      assert.deepEqual([ofOther.code, ofReply.code], ["resource_exhausted", "resource_exhausted"]);
      // The remedy for a request may name the option, but the limit is not that of `put`.
      assert.doesNotMatch(ofOther.message, /\b80,?000\b/);
      assert.doesNotMatch(ofReply.message, /maxRequestBytes/);
    }
    const { items } = await world.run(collect(uploads.follow(textOf(70_000))));
    assert.deepEqual(items, [{ count: 70_000 }]);
  });

  it("a client does not send a request above maxRequestBytes", { needs }, async (world) => {
    const { server, uploads } = await connect(world, { atServer: undefined, atClient: 200 });
    for (const call of [uploads.put, uploads.note]) {
      for (const length of lengths) {
        const { code, message, handled } = await world.run(failure(call(textOf(length))));
        assert.deepEqual([code, handled], ["resource_exhausted", "no"]);
        assert.match(message, /200 .*maxRequestBytes/);
      }
    }
    assert.equal(server.stats().calls.started, 0);
    assert.deepEqual(await world.run(uploads.other(textOf(5000))), { count: 5000 });
    // The connection is open now, and so the request is encoded directly into its frame.
    assert.equal((await world.run(failure(uploads.note(textOf(300))))).code, "resource_exhausted");
  });

  for (const compress of [false, true]) {
    const kind = compress ? "compressed request" : "request";
    it(`a server rejects a ${kind} above maxRequestBytes, and serves the next`, { needs }, async (world) => {
      const { uploads } = await connect(world, { atServer: 200, atClient: undefined, compress });
      for (const length of lengths) {
        assert.deepEqual(await runAtRealPace(world, uploads.put(textOf(100))), { count: 100 });
        const { code, message } = await runAtRealPace(world, failure(uploads.put(textOf(length))));
        assert.equal(code, "resource_exhausted");
        assert.match(message, /200 .*maxRequestBytes/);
      }
      assert.deepEqual(await world.run(uploads.other(textOf(5000))), { count: 5000 });
    });
  }

  it("a server whose contract lacks maxRequestBytes fails only the large call", { needs }, async (world) => {
    const { uploads } = await connect(world, { atServer: undefined, atClient: 1e6, limits: { maxMessageBytes: 1000 } });
    const [large, small] = [failure(uploads.put(textOf(500_000))), uploads.put(textOf(100))];
    const [{ code, message }, reply] = await world.run(Promise.all([large, small]));
    assert.deepEqual([code, reply], ["resource_exhausted", { count: 100 }]);
    assert.match(message, /maxMessageBytes/);
  });

  it("maxRequestBytes applies to each item of a request stream", { needs }, async (world) => {
    for (const [atServer, atClient] of [
      [80_000, 1e6],
      [1e6, 80_000],
    ]) {
      const { uploads } = await connect(world, { atServer, atClient, limits: { maxMessageBytes: 1000 } });
      assert.deepEqual(await world.run(uploads.putAll([textOf(70_000), textOf(70_000)])), { count: 140_000 });
      const { code, message } = await world.run(failure(uploads.putAll([textOf(10), textOf(90_000)])));
      assert.equal(code, "resource_exhausted");
      assert.match(message, /80000 .*maxRequestBytes/);
    }
  });

  it("a once import of 50,000 rows above 4 MiB that is sent twice runs once", {
    needs: [...needs, "keys"],
  }, async (world) => {
    const Rows = struct({ rows: array(struct({ id: u32, text: string })) });
    const Imports = service("laws.RowImports", {
      load: unary(Rows, Count, { idempotency: "once", maxRequestBytes: 20e6, timeoutMs: 120_000 }),
    });
    let runs = 0;
    const server = world.server({ identify: () => "ada" }).handle(Imports, {
      load({ rows }) {
        runs++;
        return { count: rows.length };
      },
    });
    const { load } = world.client(await world.listen(server)).service(Imports);
    const rows = Array.from({ length: 50_000 }, (_, id) => ({ id, ...textOf(90) }));
    const send = () => world.run(load({ rows }, { idempotencyKey: "import-7" }));
    assert.deepEqual([await send(), await send(), runs], [{ count: 50_000 }, { count: 50_000 }, 1]);
  });
};
