import assert from "node:assert/strict";
import { type CallEnd, type Context, type Interceptor, type InterceptorReply, Metadata, RpcError } from "pipit";
import { Probe } from "../support/contracts.ts";
import { collect } from "../support/outcome.ts";
import type { Guarantee } from "../support/suite.ts";
import type { World } from "../support/world.ts";

const message = { text: "" };

/**
 * Starts a server whose handlers set `x-internal`, and then fail for the user `unlucky`. Returns a function that gives
 * the metadata of one call's end.
 */
async function serve(world: World, ...interceptors: Interceptor[]) {
  function plain(_: unknown, { metadata, replyMetadata, trailers }: Context): typeof message {
    replyMetadata.set("x-internal", "1");
    trailers.set("x-internal-end", "1");
    if (metadata.text("x-user") === "unlucky") throw new RpcError("unavailable", "The store is down");
    return message;
  }
  const server = world
    .server()
    .handle(Probe, { plain, items: (_: unknown, call: Context) => [plain(_, call)] } as never);
  for (const interceptor of interceptors) server.use(interceptor);
  const probe = world.client(await world.listen(server)).service(Probe);
  return async (user = "ada", name: "plain" | "items" = "plain"): Promise<string[]> => {
    let end: CallEnd | undefined;
    const options = { metadata: { "x-user": user }, onEnd: (given: CallEnd) => (end = given) };
    await world.run<unknown>(name === "plain" ? probe.plain(message, options) : collect(probe.items(message, options)));
    assert.equal(end?.error, undefined);
    const entries = [...(end?.metadata ?? []), ...(end?.trailers ?? [])].filter(([key]) => !httpHeaders.has(key));
    return entries.map((entry) => entry.join("=")).sort();
  };
}

/** The headers of HTTP itself, which a fetch client shows too. */
const httpHeaders = new Set(["connection", "date", "transfer-encoding", "cache-control", "x-accel-buffering"]);

const renewSession: Interceptor = (request, next) => {
  request.replyMetadata?.set("x-session", request.metadata.text("x-user") ?? "");
  return next(request);
};

const renewSessionAfterwards: Interceptor = async (request, next) => {
  const reply = await next(request);
  reply.metadata.set("x-session", request.metadata.text("x-user") ?? "");
  return reply;
};

function cache(): Interceptor {
  let cached: Promise<InterceptorReply> | undefined;
  return (request, next) => (cached ??= next(request));
}

function replacing(metadata: Metadata): Interceptor {
  return async (request, next) => ({ ...(await next(request)), metadata, trailers: new Metadata() });
}

/** The headers and trailers that a server's interceptor returns belong to one call, and are all that it sends. */
export const interceptorMetadata: Guarantee = (it) => {
  for (const [when, renew] of Object.entries({ before: renewSession, after: renewSessionAfterwards })) {
    it(`a cached reply does not carry a header that another call has set ${when} it`, {
      needs: ["metadata"],
    }, async (world) => {
      const call = await serve(world, renew, cache());
      assert.deepEqual(await call("ada"), ["x-internal-end=1", "x-internal=1", "x-session=ada"]);
      assert.deepEqual(await call("bob"), ["x-session=bob"]);
    });
  }

  it("a cached reply does not carry another call's headers that an interceptor has copied", {
    needs: ["metadata"],
  }, async (world) => {
    const copy: Interceptor = async (request, next) => {
      const reply = await next(request);
      return { ...reply, metadata: new Metadata(reply.metadata) };
    };
    const call = await serve(world, renewSession, cache(), copy);
    await call("ada");
    assert.deepEqual(await call("bob"), ["x-session=bob"]);
  });

  it("a cache that adds a header to a copy does not send another call's cookie", {
    needs: ["metadata"],
  }, async (world) => {
    const setCookie: Interceptor = (request, next) => {
      request.replyMetadata?.set("set-cookie", request.metadata.text("x-user") ?? "");
      return next(request);
    };
    let cached: InterceptorReply | undefined;
    const markingCache: Interceptor = async (request, next) => {
      const result = cached === undefined ? "miss" : "hit";
      cached ??= await next(request);
      return { ...cached, metadata: new Metadata(new Metadata(cached.metadata)).set("x-cache", result) };
    };
    let sent: string[] = [];
    // Some protocols send no cookies to their clients.
    const record: Interceptor = async (request, next) => {
      const reply = await next(request);
      sent = ["set-cookie", "x-cache", "x-internal"].map((name) => reply.metadata.text(name) ?? "");
      return reply;
    };
    const call = await serve(world, record, setCookie, markingCache);
    await call("ada");
    assert.deepEqual(sent, ["ada", "miss", "1"]);
    await call("bob");
    assert.deepEqual(sent, ["bob", "hit", "1"]);
  });

  it("a cached copy does not send a cookie that its call has replaced since", {
    needs: ["metadata"],
  }, async (world) => {
    const sent: (string | undefined)[] = [];
    const secureCookie: Interceptor = async (request, next) => {
      request.replyMetadata?.append("Set-Cookie", request.metadata.text("x-user") ?? "");
      const reply = await next(request);
      sent.push(reply.metadata.text("set-cookie"));
      reply.metadata.set("set-cookie", `${sent.at(-1)}; Secure`);
      return reply;
    };
    let cached: InterceptorReply | undefined;
    const copyingCache: Interceptor = async (request, next) => {
      if (cached !== undefined) return cached;
      const reply = await next(request);
      cached = { ...reply, metadata: new Metadata(reply.metadata) };
      return reply;
    };
    const call = await serve(world, secureCookie, copyingCache);
    await call("ada");
    await call("bob");
    assert.deepEqual(sent, ["ada", "bob"]);
  });

  for (const name of ["plain", "items"] as const) {
    it(`the headers and trailers that an interceptor returns replace those of ${name}`, {
      needs: name === "items" ? ["metadata", "streams"] : ["metadata"],
    }, async (world) => {
      const call = await serve(world, renewSessionAfterwards, replacing(new Metadata({ "x-public": "1" })));
      for (const user of ["ada", "bob"]) assert.deepEqual(await call(user, name), ["x-public=1", `x-session=${user}`]);
      const alone = await serve(world, replacing(new Metadata({ "x-public": "1" })));
      assert.deepEqual(await alone("ada", name), ["x-public=1"]);
      assert.deepEqual(await (await serve(world, replacing(new Metadata())))("ada", name), []);
    });
  }

  it("a fallback after a failed next only adds headers", { needs: ["metadata"] }, async (world) => {
    const fallback: Interceptor = (request, next) =>
      next(request).catch(() => {
        const metadata = new Metadata({ "x-stale": "1" });
        return { streaming: false, message, metadata, trailers: new Metadata() };
      });
    const both: Interceptor = (request, next) => renewSession(request, (passed) => fallback(passed, next));
    const expected = ["x-internal-end=1", "x-internal=1", "x-session=unlucky", "x-stale=1"];
    for (const chain of [[renewSession, fallback], [both]])
      assert.deepEqual(await (await serve(world, ...chain))("unlucky"), expected);
  });

  it("a reply that an interceptor makes without next only adds headers", { needs: ["metadata"] }, async (world) => {
    const reply = {
      streaming: false,
      message,
      metadata: new Metadata({ "x-cache": "hit" }),
      trailers: new Metadata(),
    } as const;
    const call = await serve(world, renewSession, async () => reply);
    for (const user of ["ada", "bob"]) assert.deepEqual(await call(user), ["x-cache=hit", `x-session=${user}`]);
  });
};
