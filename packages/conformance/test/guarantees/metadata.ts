import assert from "node:assert/strict";
import {
  type CallEnd,
  type CallOptions,
  type ClientOptions,
  type Context,
  Metadata,
  RpcError,
  type ServerOptions,
  type UnknownCall,
} from "pipit";
import { Probe } from "../support/contracts.ts";
import { collect, failure } from "../support/outcome.ts";
import type { Guarantee } from "../support/suite.ts";
import type { World } from "../support/world.ts";

type Text = { readonly text: string };
type Handler = (request: Text, context: Context<typeof Probe.methods.declared.errors>) => unknown;

const request = { text: "" };
const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-03";
const details = [
  { typeUrl: "type.googleapis.com/google.rpc.BadRequest", value: new Uint8Array(20_000).fill(7) },
  { typeUrl: "example.com/google.rpc.Help", value: new Uint8Array() },
  { typeUrl: "example.com/google.rpc.Help", value: Uint8Array.of(8, 1) },
];

/** Starts a server with these handlers, and returns a client of it. */
async function connect(
  world: World,
  handlers: Readonly<Record<string, Handler>>,
  server: ServerOptions = {},
  client: Omit<ClientOptions, "target"> = {},
) {
  const address = await world.listen(
    world.server({ onError: () => undefined, ...server }).handle(Probe, handlers as never),
  );
  return world.client(address, client).service(Probe);
}

/** Metadata with several values per name. The names start with `prefix`, except for `cookie`. */
function several(prefix: string): Metadata {
  const metadata = new Metadata({ [`${prefix}-One`]: "1" });
  for (const text of ["a,b", "", "c"]) metadata.append(`${prefix}-list`, text);
  for (const length of [2000, 0, 3000]) metadata.append(`${prefix}-bin`, new Uint8Array(length).fill(255));
  return prefix === "request" ? metadata.append("cookie", "a=1").append("Cookie", "b=2") : metadata;
}

/** The names of metadata, each with the results of `get` and `getAll`. */
function listOf(metadata: Metadata | undefined): unknown[] {
  return Array.from(metadata ?? [], ([name, value]) => [name, value, metadata?.getAll(name)]);
}

/** Metadata and error details arrive complete, with a reply or an error, and a gateway can pass them on. */
export const metadataGuarantee: Guarantee = (it) => {
  for (const outcome of ["reply", "error", "declared error", "bug"]) {
    it(`all values of all metadata arrive with a ${outcome}`, { needs: ["metadata"] }, async (world) => {
      let received: Metadata | undefined;
      const probe = await connect(
        world,
        {
          declared(_, { metadata, replyMetadata, trailers, error }) {
            received = metadata;
            replyMetadata.setAll(several("header"));
            trailers.setAll(several("trailer"));
            if (outcome === "reply") return request;
            if (outcome === "declared error") throw error("notFound", { id: 7 });
            throw outcome === "bug" ? new Error("secret") : new RpcError("aborted", "No");
          },
        },
        {},
        { defaults: { metadata: { "request-one": "overridden" } } },
      );
      let end: CallEnd | undefined;
      const call = probe.declared(request, { metadata: several("request"), onEnd: (given) => (end = given) });
      await world.run(Promise.allSettled([call]));
      assert.equal(end?.error === undefined, outcome === "reply");
      assert.deepEqual(listOf(received), listOf(several("request")));
      assert.equal(received?.text("cookie"), "a=1; b=2");
      assert.deepEqual(listOf(end?.metadata), listOf(several("header")));
      assert.deepEqual(listOf(end?.trailers), listOf(several("trailer")));
    });
  }

  for (const outcome of ["a reply", "the handler's error", "its own error"]) {
    it(`the headers that an interceptor sets arrive with ${outcome}`, { needs: ["metadata"] }, async (world) => {
      const refusal = (): Promise<never> => Promise.reject(new RpcError("aborted", "No"));
      const server = world
        .server()
        .use((passed, next) => next({ ...passed }))
        .use((passed, next) => {
          passed.replyMetadata?.append("x-quota", "7");
          return outcome === "its own error" ? refusal() : next(passed);
        })
        .handle(Probe, { plain: () => (outcome === "a reply" ? request : refusal()) } as never);
      const probe = world.client(await world.listen(server)).service(Probe);
      let end: CallEnd | undefined;
      await world.run(Promise.allSettled([probe.plain(request, { onEnd: (given) => (end = given) })]));
      assert.equal(end?.error?.code, outcome === "a reply" ? undefined : "aborted");
      assert.deepEqual(end?.metadata?.getAll("x-quota"), ["7"]);
    });
  }

  for (const kind of ["unary call", "stream"]) {
    it(`sendMetadata sends the headers of a ${kind} before the first reply`, {
      needs: ["metadata", "streams", ...(kind === "stream" ? [] : ["early headers" as const])],
    }, async (world) => {
      let onMetadata: CallOptions["onMetadata"];
      const arrived = new Promise<Metadata>((resolve) => (onMetadata = resolve));
      const answer = async ({ sendMetadata, replyMetadata }: Context): Promise<Text> => {
        replyMetadata.set("first", "1");
        sendMetadata({ second: "2" });
        sendMetadata();
        assert.throws(() => sendMetadata({ third: "3" }), /already sent/);
        return { text: [...(await arrived)].join(" ") };
      };
      const probe = await connect(world, {
        plain: (_, context) => answer(context),
        async *items(_, context) {
          yield answer(context);
        },
      });
      const expected = { text: "first,1 second,2" };
      const replies =
        kind === "stream"
          ? collect(probe.items(request, { onMetadata })).then(({ items }) => items)
          : probe.plain(request, { onMetadata }).then((reply) => [reply]);
      assert.deepEqual(await world.run(replies), [expected]);
    });
  }

  it("headers and trailers that cannot be sent do not hide the error", async (world) => {
    for (const metadata of [{ "pipit-key": "reserved" }, { large: "x".repeat(20_000) }]) {
      const probe = await connect(world, {
        plain(_, { replyMetadata, trailers }) {
          replyMetadata.setAll(metadata);
          trailers.setAll(metadata);
          throw new RpcError("aborted", "No");
        },
      });
      assert.equal((await world.run(failure(probe.plain(request)))).code, "aborted");
    }
  });

  it("reply metadata that cannot be sent is not blamed on the caller", { needs: ["metadata"] }, async (world) => {
    for (const part of ["replyMetadata", "trailers"] as const) {
      for (const [name, value] of Object.entries({ author: "Müller", "pipit-key": "k", large: "x".repeat(70_000) })) {
        let runs = 0;
        const plain: Handler = (_, context) => (runs++, context[part].set(name, value), request);
        const probe = await connect(world, { plain });
        let error: RpcError | undefined;
        await world.run(probe.plain(request).catch((thrown: RpcError) => (error = thrown)));
        // Some protocols can carry the first two.
        if (error === undefined && name !== "large") continue;
        assert.deepEqual([error?.code, error?.handled, runs], ["internal", "yes", 1], `${name} in ${part}`);
      }
    }
  });

  it("request metadata above the server's limit fails only its call, and the error names the limit", {
    needs: ["large messages", "metadata"],
  }, async (world) => {
    let runs = 0;
    const probe = await connect(world, { plain: () => (runs++, request) }, { limits: { maxMetadataBytes: 8192 } });
    const error = await world.run(failure(probe.plain(request, { metadata: { large: "x".repeat(9000) } })));
    // A client that has learned the limit does not send the call.
    assert.match(`${error.code}: ${error.message}`, /^(?:resource_exhausted|invalid_argument): .*maxMetadataBytes/);
    await world.run(probe.plain(request));
    assert.equal(runs, 1);
  });

  it("limits.maxMetadataBytes allows large metadata in both directions", {
    needs: ["large messages", "metadata"],
  }, async (world) => {
    const limits = { maxMetadataBytes: 128 * 1024 };
    const metadata = { authorization: "x".repeat(120_000) };
    const plain: Handler = ({ text }, context) => {
      context.replyMetadata.set("header", context.metadata.text("authorization") ?? "");
      context.trailers.setAll(context.metadata);
      if (text === "") throw new RpcError("aborted", "No");
      return { text };
    };
    const probe = await connect(world, { plain }, { limits }, { limits });
    for (const length of [0, 1, 60_000, 500_000]) {
      let end: CallEnd | undefined;
      const call = probe.plain({ text: "t".repeat(length) }, { metadata, onEnd: (given) => (end = given) });
      await world.run(Promise.allSettled([call]));
      assert.equal(end?.error?.code, length === 0 ? "aborted" : undefined, end?.error?.message);
      assert.deepEqual(
        [end?.metadata?.text("header")?.length, end?.trailers?.text("authorization")?.length],
        [120_000, 120_000],
      );
    }
    const refused = await world.run(
      failure((await connect(world, { plain }, { limits })).plain(request, { metadata })),
    );
    assert.deepEqual([refused.code, refused.handled], ["invalid_argument", "no"]);
    assert.match(refused.message, /limits\.maxMetadataBytes/);
  });

  it("several undeclared details arrive, with the server's own message", {
    needs: ["error details"],
  }, async (world) => {
    const probe = await connect(world, {
      plain: () => Promise.reject(new RpcError("aborted", "Très (mal)", { details })),
      safe: () => Promise.reject(Object.assign(new RpcError("aborted", "No"), { details: "of another kind" })),
    });
    const error = await world.run(failure(probe.plain(request)));
    assert.deepEqual([error.code, error.serverMessage, error.details], ["aborted", "Très (mal)", details]);
    const other = await world.run(failure(probe.safe(request)));
    assert.deepEqual([other.code, other.details], ["aborted", undefined]);
  });

  it("a gateway passes a nested call's status on only by RpcError.forward", {
    needs: ["error details"],
  }, async (world) => {
    const status = { details, metadata: new Metadata({ reason: "rain" }) };
    const backend = await connect(world, {
      declared: ({ text }, { error }) =>
        Promise.reject(text === "declared" ? error("notFound", { id: 7 }) : new RpcError("aborted", "secret", status)),
    });
    const nested = (text: string) => failure(backend.declared({ text }));
    const outcomes: Readonly<Record<string, () => Promise<RpcError>>> = {
      forwarded: async () => RpcError.forward(await nested("")),
      declared: async () => RpcError.forward(await nested("declared")),
      thrown: () => nested(""),
      copied: async () => RpcError.with(await nested(""), "Failed", {}),
      unsent: async () => RpcError.forward(await failure(backend.declared({ text: 7 as never }))),
    };
    const gateway = await connect(world, {
      declared: ({ text }) => outcomes[text]?.().then((error) => Promise.reject(error)),
    });
    const call = (text: string) => world.run(failure(gateway.declared({ text })));
    const { code, serverMessage, details: received, handled } = await call("forwarded");
    assert.deepEqual([code, serverMessage, received, handled], ["aborted", "secret", details, "yes"]);
    const declared = await call("declared");
    assert.deepEqual([declared.error, declared.data], ["notFound", { id: 7 }]);
    for (const text of ["thrown", "copied", "unsent"]) {
      const error = await call(text);
      assert.match(error.serverMessage ?? "", /^(?:The handler failed, error id \w+|Failed)$/);
      assert.equal(error.details, undefined);
    }
  });

  it("nested calls carry tracestate and the random flag with the trace", { needs: ["metadata"] }, async (world) => {
    const handlers = {
      plain: (_: Text, context: Context) => ({ text: `${context.traceparent} ${context.tracestate}` }),
    };
    const child = `${traceparent.slice(0, 36)}1111111111111111-0`;
    const plain = await connect(world, handlers);
    const traced = await connect(
      world,
      handlers,
      {},
      { observer: { clientCall: () => ({ traceparent: `${child}1` }) } },
    );
    const outer = await connect(world, { plain: ({ text }) => (text === "traced" ? traced : plain).plain(request) });
    const call = (text: string) => world.run(outer.plain({ text }, { metadata: { traceparent, tracestate: "a=b" } }));
    assert.equal((await call("")).text, `${traceparent} a=b`);
    assert.equal((await call("traced")).text, `${child}3 undefined`);
  });

  it("observers learn of calls of unknown methods", { needs: ["metadata"] }, async (world) => {
    const seen: UnknownCall[] = [];
    const probe = await connect(
      world,
      { plain: () => request },
      { observer: { unknownMethod: (call) => void seen.push(call) } },
    );
    const error = await world.run(failure(probe.quick(request, { metadata: { traceparent }, timeoutMs: 60_000 })));
    assert.equal(error.code, "unimplemented");
    assert.deepEqual(
      seen.map((call) => [call.message, call.traceparent]),
      [[error.serverMessage, traceparent]],
    );
  });
};
