import assert from "node:assert/strict";
import { checked, type Interceptor, RpcError, type Server, service, string, struct, unary } from "pipit";
import * as v from "valibot";
import { z } from "zod";
import { Probe } from "../support/contracts.ts";
import { deferred, failure, outcome } from "../support/outcome.ts";
import type { Guarantee } from "../support/suite.ts";
import type { World } from "../support/world.ts";

/** What the interceptors check. */
const guardHeader = "x-stamp";

/** Lets a server with interceptors accept short keys. */
const withoutUsers = { callerKey: () => "" };

const needs = { needs: ["once"] } as const;

/** A duplicate of a `once` call passes through the interceptors, which can reject it but not change its reply. */
export const onceReplayGuarantee: Guarantee = (it) => {
  it("an interceptor withholds a stored reply from a caller whom it rejects", needs, async (world) => {
    const { send, runs } = await serve(world, requireKey);
    assert.equal(await send(), "unauthenticated: No key");
    assert.equal(await send("right"), "receipt 1", "the rejection was not stored");
    assert.equal(await send(), "unauthenticated: No key");
    assert.deepEqual([await send("right"), runs()], ["receipt 1", 1]);
  });

  it("an interceptor rejects a duplicate without waiting for the running call", needs, async (world) => {
    const gate = deferred<string>();
    const { send, start, runs, server } = await serve(world, requireKey, () => gate.promise);
    const first = start("right");
    await world.until(() => runs() === 1);
    assert.equal(await send(), "unauthenticated: No key");
    const second = start("right");
    await world.until(() => server.stats().inFlight === 2);
    gate.resolve("receipt");
    assert.deepEqual([await world.run(first), await world.run(second), runs()], ["receipt", "receipt", 1]);
  });

  it("interceptors see a replay as such, and do not transform it again", needs, async (world) => {
    const seen: unknown[] = [];
    const exclaim: Interceptor = async (request, next) => {
      const reply = await next(request);
      assert.ok(!request.streaming && !reply.streaming);
      const message = reply.message as { text: string };
      seen.push([request.replay, request.message, message.text]);
      message.text += "!";
      return { ...reply, message: { text: `${message.text}?` } };
    };
    const { send } = await serve(world, exclaim);
    assert.deepEqual([await send(), await send(), await send()], Array(3).fill("receipt 1!?"));
    const replay = [true, { text: "a" }, "receipt 1!?"];
    assert.deepEqual(seen, [[undefined, { text: "a" }, "receipt 1"], replay, replay]);
  });

  it("a stored error is not mapped again, but access to it can be denied", needs, async (world) => {
    const wrap: Interceptor = (request, next) =>
      next(request).catch(({ code, message }: RpcError) => {
        if (!request.metadata.has(guardHeader)) throw new RpcError("permission_denied", "Not yours");
        throw new RpcError(code === "not_found" ? "aborted" : "internal", `Wrapped ${message}`);
      });
    const { send, runs } = await serve(world, wrap, () => Promise.reject(new RpcError("not_found", "none")));
    assert.deepEqual([await send("right"), await send("right")], Array(2).fill("aborted: Wrapped none"));
    assert.deepEqual([await send(), runs()], ["permission_denied: Not yours", 1]);
  });

  for (const failsWith of ["a declared error", "not_found", "a bug"]) {
    it(`after ${failsWith}, only the stored error is marked`, { needs: ["keys", "metadata"] }, async (world) => {
      const Text = struct({ text: string });
      const Shop = service(Probe.name, { once: unary(Text, Text, { idempotency: "once", errors: { text: Text } }) });
      const server = world.server({ ...withoutUsers, onError() {} }).handle(Shop, {
        once(data, context) {
          if (failsWith === "a declared error") throw context.error("text", data);
          throw failsWith === "not_found" ? new RpcError("not_found", "No such item") : new Error("A bug");
        },
      });
      const client = world.client(await world.listen(server));
      const send = (idempotencyKey: string): Promise<RpcError> =>
        world.run(failure(client.call(Shop.methods.once, { text: "a" }, { idempotencyKey })));
      const [first, stored, fresh] = [await send("k"), await send("k"), await send("another")];
      const marksOf = ({ metadata, message }: RpcError): boolean[] => [
        metadata?.has("replayed-error") === true,
        message.includes(" (the stored answer for this idempotency key)"),
      ];
      assert.deepEqual([first, stored, fresh].flatMap(marksOf), [false, false, true, true, false, false]);
      assert.deepEqual([stored.code, stored.error, stored.data], [first.code, first.error, first.data]);
      // A gateway logs each fault under a new error id.
      if (!world.hasGateways || failsWith !== "a bug") assert.equal(stored.serverMessage, first.serverMessage);
      assert.doesNotMatch(stored.message, /new (idempotency )?key/);
    });
  }

  it("an interceptor that answers a replay without next does not reveal the stored reply", needs, async (world) => {
    const stub: Interceptor = async (request, next) =>
      request.metadata.has(guardHeader)
        ? next(request)
        : { streaming: false, message: { text: "log in" }, metadata: request.metadata, trailers: request.metadata };
    const { send } = await serve(world, stub);
    assert.deepEqual([await send("right"), await send(), await send("right")], ["receipt 1", "log in", "receipt 1"]);
  });

  it("an interceptor's invalid answer to a replay reaches the caller only as an id", needs, async (world) => {
    const stub: Interceptor = async (request, next) =>
      request.replay === true
        ? { streaming: false, message: { text: 20_202_020 }, metadata: request.metadata, trailers: request.metadata }
        : next(request);
    const { send } = await serve(world, stub);
    assert.equal(await send(), "receipt 1");
    assert.match(await send(), /^internal: Reply failed validation, error id \w+$/);
  });

  for (const result of ["reply", "declared error"]) {
    it(`a stored ${result} that its validator now rejects is replayed as data_loss`, needs, async (world) => {
      let [runs, isOutdated] = [0, false];
      const Text = struct({ text: string });
      const Result = checked(Text, z.object({ text: z.string().refine(() => !isOutdated, "secret") }));
      const Shop = service(Probe.name, {
        once: unary(Text, Result, { idempotency: "once", errors: { text: Result } }),
      });
      const reported: unknown[] = [];
      const server = world.server({ ...withoutUsers, onError: (error) => void reported.push(error) }).handle(Shop, {
        once(data) {
          runs++;
          if (result === "reply") return data;
          throw new RpcError("failed_precondition", "Sold out", { error: "text", data });
        },
      });
      const client = world.client(await world.listen(server));
      const send = (): Promise<unknown> => client.call(Shop.methods.once, { text: "a" }, { idempotencyKey: "k" });
      const first = await world.run(outcome(send()));
      assert.deepEqual("value" in first ? first.value : first.error.data, { text: "a" });
      isOutdated = true;
      const error = await world.run(failure(send()));
      assert.deepEqual([error.code, runs, reported.length], ["data_loss", 1, 1]);
      assert.notEqual(error.handled, "no");
      assert.doesNotMatch(error.message, /secret/);
      if (!world.hasGateways) assert.match(error.message, /The call has run/);
    });
  }

  it("a rejection after next is stored if the handler ran, and not if the call was a replay", needs, async (world) => {
    const checkLater: Interceptor = async (request, next) => {
      const reply = await next(request);
      return requireKey(request, async () => reply);
    };
    const stored = await serve(world, checkLater);
    assert.deepEqual([await stored.send(), await stored.send("right")], Array(2).fill("unauthenticated: No key"));
    const { send } = await serve(world, checkLater);
    const replies = [await send("right"), await send(), await send("right")];
    assert.deepEqual([...replies, stored.runs()], ["receipt 1", "unauthenticated: No key", "receipt 1", 1]);
  });

  it("a rejected replay never says that the call was not handled", needs, async (world) => {
    const server = world.server(withoutUsers).handle(Probe, { once: () => ({ text: "" }) } as never);
    server.use((request, next) => {
      if (request.replay === true) throw new RpcError("permission_denied", "Revoked", { handled: "no" });
      return next(request);
    });
    const client = world.client(await world.listen(server));
    const send = (): Promise<unknown> => client.call(Probe.methods.once, { text: "a" }, { idempotencyKey: "k" });
    await world.run(send());
    const { code, handled } = await world.run(failure(send()));
    assert.deepEqual([code, handled], ["permission_denied", "maybe"]);
  });

  it("a refinement never rejects a replay, and an invalid request is never replayed", needs, async (world) => {
    const taken = new Set(["root"]);
    const seen: unknown[] = [];
    const Text = struct({ text: string });
    const Free = z.object({ text: z.string().refine((name) => !taken.has(name)) });
    const Names = service(Probe.name, { once: unary(checked(Text, Free), Text, { idempotency: "once" }) });
    const server = world.server(withoutUsers).handle(Names, { once: ({ text }) => (taken.add(text), { text }) });
    server.use((request, next) => (seen.push(!request.streaming && request.message), next(request)));
    const client = world.client(await world.listen(server));
    const take = (text: string): Promise<unknown> =>
      client.call(Probe.methods.once, { text }, { idempotencyKey: text });
    for (let attempt = 0; attempt < 2; attempt++) {
      assert.deepEqual(await world.run(take("ada")), { text: "ada" });
      assert.equal((await world.run(failure(take("root")))).code, "invalid_argument");
    }
    assert.deepEqual(seen, [{ text: "ada" }, { text: "ada" }]);
  });

  it("interceptors get a replay's message as a synchronous schema converts it", needs, async (world) => {
    const schemas = [
      z.object({ text: z.string().toUpperCase() }),
      z.object({ text: z.string().transform((text) => text.toUpperCase()) }),
      v.object({ text: v.pipe(v.string(), v.toUpperCase()) }),
    ];
    for (const schema of schemas) {
      const { send, seen } = await serveChecked(world, schema);
      assert.deepEqual([await send("a"), await send("a"), seen], ["A", "A", [{ text: "A" }, { text: "A" }]]);
    }
  });

  it("interceptors get a replay validated, also by an asynchronous schema", needs, async (world) => {
    const isFine = (): Promise<boolean> => Promise.resolve(true);
    const schemas = [
      z.object({ text: z.string().toUpperCase().refine(isFine) }),
      v.objectAsync({ text: v.pipeAsync(v.string(), v.toUpperCase(), v.checkAsync(isFine)) }),
    ];
    for (const schema of schemas) {
      const { send, seen } = await serveChecked(world, schema);
      assert.deepEqual([await send("a"), await send("a"), seen], ["A", "A", [{ text: "A" }, { text: "A" }]]);
    }
  });

  it("a replay survives a schema that now rejects it, or throws", needs, async (world) => {
    let runs = 0;
    const schemas = [
      z.object({
        text: z
          .string()
          .toUpperCase()
          .refine(async () => ++runs === 1),
      }),
      z.object({ text: z.string().transform(() => (++runs === 1 ? "A" : assert.fail("Used up"))) }),
    ];
    for (const schema of schemas) {
      runs = 0;
      const { send, seen } = await serveChecked(world, schema);
      assert.deepEqual([await send("a"), await send("a"), seen[1]], ["A", "A", { text: "a" }]);
    }
  });

  it("a replay whose validation meets an outage does not reach the interceptors", needs, async (world) => {
    let runs = 0;
    const check = async (): Promise<boolean> => ++runs === 1 || Promise.reject(new RpcError("unavailable", "Down"));
    const { send, seen } = await serveChecked(world, z.object({ text: z.string().toUpperCase().refine(check) }));
    assert.equal(await send("a"), "A");
    await assert.rejects(send("a"), { code: "unavailable" });
    assert.deepEqual(seen, [{ text: "A" }]);
  });

  it("a replay carries the trailers that an interceptor sets", { needs: ["once", "metadata"] }, async (world) => {
    const server = world.server(withoutUsers).handle(Probe, { once: () => ({ text: "" }) } as never);
    server.use(async (request, next) => {
      const reply = await next(request);
      reply.trailers.set("x-replay", String(request.replay === true));
      return reply;
    });
    const client = world.client(await world.listen(server));
    const flags: unknown[] = [];
    for (let attempt = 0; attempt < 2; attempt++) {
      await world.run(
        client.call(
          Probe.methods.once,
          { text: "a" },
          { idempotencyKey: "k", onEnd: ({ trailers }) => void flags.push(trailers?.text("x-replay")) },
        ),
      );
    }
    assert.deepEqual(flags, ["false", "true"]);
  });

  it("a waiting duplicate that times out unwinds its interceptors, and frees its slot", needs, async (world) => {
    const gate = deferred<string>();
    let unwound = 0;
    const count: Interceptor = (request, next) => next(request).finally(() => unwound++);
    const { send, start, runs, server } = await serve(world, count, () => gate.promise);
    const first = start();
    await world.until(() => runs() === 1);
    assert.match(await send(undefined, world.span(50)), /^deadline_exceeded/);
    await world.until(() => unwound === 1 && server.stats().inFlight === 1);
    gate.resolve("receipt");
    assert.equal(await world.run(first), "receipt");
  });
};

const requireKey: Interceptor = (request, next) => {
  if (request.metadata.text(guardHeader) !== "right") throw new RpcError("unauthenticated", "No key");
  return next(request);
};

/** Serves a `once` method that echoes its validated text, behind `reads` interceptors that record the message. */
async function serveChecked(
  world: World,
  schema: Parameters<typeof checked>[1],
): Promise<{ readonly send: (text: string) => Promise<string>; readonly seen: unknown[] }> {
  const seen: unknown[] = [];
  const Text = struct({ text: string });
  const Echo = service(Probe.name, { once: unary(checked(Text, schema), Text, { idempotency: "once" }) });
  const server = world.server(withoutUsers).handle(Echo, { once: (request) => request as { text: string } });
  server.use((request, next) => next(request));
  server.use((request, next) => (seen.push(!request.streaming && request.message), next({ ...request })));
  const client = world.client(await world.listen(server), { retries: false });
  const send = async (text: string): Promise<string> =>
    (await world.run(client.call(Probe.methods.once, { text }, { idempotencyKey: text }))).text;
  return { send, seen };
}

interface Served {
  readonly server: Server;
  /** Makes the same `once` call again. Resolves with its text, or with its error's code and message. */
  readonly start: (key?: string, timeoutMs?: number) => Promise<string>;
  /** Like `start`, and lets time pass until the call ends. */
  readonly send: Served["start"];
  readonly runs: () => number;
}

async function serve(world: World, interceptor: Interceptor, handler?: () => Promise<string>): Promise<Served> {
  let runs = 0;
  const once = async (): Promise<unknown> => ({ text: (runs++, (await handler?.()) ?? `receipt ${runs}`) });
  const server = world
    .server(withoutUsers)
    .use(interceptor)
    .handle(Probe, { once } as never);
  const client = world.client(await world.listen(server));
  const start: Served["start"] = async (key, timeoutMs) => {
    const options = { idempotencyKey: "k", timeoutMs, metadata: key === undefined ? {} : { [guardHeader]: key } };
    const end = await outcome(client.call(Probe.methods.once, { text: "a" }, options));
    return "value" in end ? end.value.text : `${end.error.code}: ${end.error.serverMessage}`;
  };
  return { server, start, send: (...args) => world.run(start(...args)), runs: () => runs };
}
