// test/integration/forward/forward-metadata.test.ts has the metadata of a gateway's backend.
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Context, Metadata, RpcError } from "@pipit/core";
import { replayedTrailer } from "@pipit/core/internal";
import { cancelled, scriptedServer } from "../../../test/support/scripted-server.ts";
import { serverCallOf } from "../handler-context.ts";

const small = new Metadata({ a: "1" });
const limit = { maxMetadataBytes: small.byteLength };
const namesOf = (metadata: Metadata | undefined) => metadata?.toJSON().names;

test("headers and trailers may fill the limit, and a byte more fails the call as a handler's bug", async (t) => {
  const { call, reported } = await scriptedServer(t);
  for (const [method, end] of [
    ["unary", "reply"],
    ["stream", "end"],
  ] as const) {
    for (const part of ["replyMetadata", "trailers"] as const) {
      const [fits, exceeds] = ["1", "12"].map((value) =>
        call(method, (context) => (context[part].set("a", value), []), limit),
      );
      const sent = part === "trailers" ? fits?.trailers : fits?.headers[0];
      assert.deepEqual([fits?.ended, sent?.text("a")], [end, "1"]);
      assert.deepEqual(
        [exceeds?.error?.code, exceeds?.error?.handled, exceeds?.headers, exceeds?.trailers],
        ["internal", "yes", [], undefined],
      );
      assert.match(String(reported.pop()), part === "trailers" ? /Trailers of/ : /Reply metadata of/);
    }
  }
});

test("headers are sent at most once, and empty ones only on request", async (t) => {
  const { call } = await scriptedServer(t);
  const steps = [
    ({ replyMetadata, trailers }: Context) => replyMetadata.size + trailers.size,
    ({ sendMetadata }: Context) => sendMetadata(),
    ({ sendMetadata }: Context) => sendMetadata(small),
    ({ replyMetadata }: Context) => replyMetadata.setAll(small),
  ];
  for (const end of [() => [1, 2], () => assert.fail(cancelled)]) {
    const calls = steps.map((step) => call("stream", (context) => (step(context), end())));
    assert.deepEqual(
      calls.map(({ headers }) => headers.map(({ size }) => size)),
      [[], [0], [1], [1]],
    );
    assert.equal(calls[0]?.trailers?.size ?? 0, 0);
  }
});

test("a transport can read the headers so far, and a handler that sends too many learns that it has run", async (t) => {
  const { incoming, context } = (await scriptedServer(t)).start("unary", limit);
  context().replyMetadata.set("a", "12");
  assert.equal(incoming.handler?.replyMetadataSoFar?.(), context().replyMetadata);
  assert.throws(() => context().sendMetadata(), { code: "internal", handled: "yes" });
  incoming.handler?.onCancel(cancelled);
  assert.doesNotThrow(() => context().sendMetadata());
});

test("an error keeps the call's trailers, and its own metadata if that fits and is not another call's", async (t) => {
  const { call } = await scriptedServer(t);
  const page = new Metadata({ b: "proxy" });
  for (const [hasTrailers, options, more, names] of [
    [true, { metadata: page }, {}, ["a", "b"]],
    [true, { metadata: page }, limit, ["a"]],
    [false, { metadata: small }, limit, ["a"]],
    [false, { metadata: new Metadata({ b: "proxy", c: "own" }), proxyHeaders: page }, {}, ["c"]],
    [false, { metadata: page, proxyHeaders: page }, {}, undefined],
    [true, { metadata: new Metadata({ [replayedTrailer]: "true" }) }, {}, ["a"]],
  ] as const) {
    const fail = (context: Context): never => {
      if (hasTrailers) context.trailers.setAll(small);
      throw new RpcError("not_found", "", options);
    };
    assert.deepEqual(namesOf(call("unary", fail, more).trailers), names);
  }
});

test("with an error, a backend's headers get the space that the gateway's own leave, in order", async (t) => {
  const { call } = await scriptedServer(t);
  const headers = new Metadata({ a: "1", b: "too long to fit", c: "1", d: "1", e: "1" });
  const forwarded = (context: Context): never => {
    (serverCallOf(context) ?? assert.fail()).backendHeaders = headers;
    context.replyMetadata.setAll(headers).set("z", "1");
    throw new RpcError("not_found", "");
  };
  const more = { maxMetadataBytes: 3 * small.byteLength, canSendMetadata: (name: string) => name !== "c" };
  assert.deepEqual(namesOf(call("unary", forwarded, more).headers[0]), ["a", "d", "z"]);
});
