import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import {
  type CallOptions,
  type ClientOptions,
  createClient,
  createServer,
  Metadata,
  RpcError,
  serverStream,
  service,
  string,
  u32,
  unary,
} from "pipit";
import { memory } from "pipit/testing";
import { deferred, failure } from "../../../packages/conformance/test/support/outcome.ts";

const Bank = service("test.Bank", { charge: unary(string, u32), statement: serverStream(string, u32) });

/** A client of a server that counts its charges. The charge "fail" is counted, and then fails. */
async function openBank(options: Partial<ClientOptions> = {}) {
  const link = memory();
  const counts = { charges: 0 };
  const server = createServer().handle(Bank, {
    charge(text) {
      counts.charges++;
      if (text === "fail") throw new RpcError("aborted", "Not confirmed");
      return counts.charges;
    },
    async *statement() {
      yield counts.charges;
    },
  });
  await server.listen({ transport: link });
  const client = createClient({ target: link.address, transport: link, ...options });
  const close = async (): Promise<void> => void (await Promise.all([client.close(), server.close()]));
  return { client, counts, ...client.service(Bank), [Symbol.asyncDispose]: close };
}

test("the error of an interceptor's or a fallback's own call does not deny that the handler has run", async () => {
  await using standby = await openBank();
  await standby.client.close();
  await using bank = await openBank({ fallback: () => standby.charge("") });
  assert.equal((await failure(bank.charge("fail"))).handled, "yes");

  await using audited = await openBank();
  audited.client.use(async (request, next) => {
    if (!request.streaming && request.message === "early") await standby.charge("");
    const reply = await next(request);
    await standby.charge("");
    return reply;
  });
  assert.equal((await failure(audited.charge("early"))).handled, "no");
  const error = await failure(audited.charge(""));
  assert.deepEqual([error.code, error.handled, audited.counts.charges], ["unavailable", "yes", 1]);
});

test("a fallback's error does not deny a call that an interceptor has left running", async () => {
  await using bank = await openBank({ fallback: () => Promise.reject(new RpcError("unavailable", "No standby")) });
  let running: Promise<unknown> | undefined;
  bank.client.use((request, next) => {
    running = next(request);
    throw new RpcError("deadline_exceeded", "Too slow");
  });
  assert.equal((await failure(bank.charge(""))).handled, "maybe");
  await running;
  assert.equal(bank.counts.charges, 1);
});

test("a call that has failed is not sent by a slower interceptor, and is reported as unhandled", async () => {
  await using bank = await openBank();
  const token = deferred();
  const late: Promise<unknown>[] = [];
  bank.client.use((request, next) => {
    if (!request.metadata.has("impatient")) return next(request);
    late.push(next(request));
    throw new RpcError("unavailable", "Too slow");
  });
  bank.client.use(async (request, next) => {
    if (request.metadata.has("anonymous")) throw new RpcError("unauthenticated", "No token");
    await token.promise;
    return next(request);
  });
  for (const call of [bank.charge, (text: string, options: CallOptions) => bank.statement(text, options).next()]) {
    assert.equal((await failure(call("", { metadata: { anonymous: "" } }))).handled, "no");
    assert.equal((await failure(call("", { signal: AbortSignal.abort() }))).handled, "no");
    assert.equal((await failure(call("", { metadata: { impatient: "" } }))).handled, "no");
  }
  token.resolve();
  assert.deepEqual(
    (await Promise.all(late.map(failure))).map(({ code }) => code),
    ["cancelled", "cancelled"],
  );
  assert.equal(bank.counts.charges, 0);
});

test("an interceptor's earlier run cannot send a call whose later runs have failed", async () => {
  await using bank = await openBank();
  const token = deferred();
  let first: Promise<unknown> | undefined;
  bank.client.use(async (request, next) => {
    first = next(request);
    await next(request).catch(() => undefined);
    return next(request);
  });
  bank.client.use(async (request, next) => {
    if (first !== undefined) throw new RpcError("unauthenticated", "No token");
    await token.promise;
    return next(request);
  });
  assert.equal((await failure(bank.charge(""))).handled, "no");
  token.resolve();
  await assert.rejects(async () => first, { code: "cancelled" });
  assert.equal(bank.counts.charges, 0);
});

test("a late next sends nothing while a fallback keeps the call open", async () => {
  let sendLate = (): Promise<unknown> => assert.fail("No call was kept");
  await using bank = await openBank({
    async fallback(error) {
      assert.equal((await failure(sendLate())).code, "cancelled");
      throw error;
    },
  });
  bank.client.use((request, next) => {
    sendLate = () => next(request);
    throw new RpcError("unavailable", "Kept for later");
  });
  assert.deepEqual([(await failure(bank.charge(""))).handled, bank.counts.charges], ["no", 0]);
});

test("an interceptor that retries unhandled calls does not repeat one whose audit has failed", async () => {
  await using audit = await openBank();
  await audit.client.close();
  await using bank = await openBank();
  const seen: unknown[] = [];
  let running: Promise<unknown> = Promise.resolve();
  bank.client.use((request, next) => {
    const reply = (running = next(request));
    return request.metadata.has("impatient") ? Promise.reject(new RpcError("unavailable", "Too slow")) : reply;
  });
  bank.client.use(async (request, next) => {
    const error = await failure(next(request));
    seen.push(error.handled);
    if (error.handled !== "no") throw error;
    return next(request);
  });
  bank.client.use(async (request, next) => {
    if (request.metadata.has("early")) await audit.charge("");
    const reply = await next(request);
    await audit.charge("");
    return reply;
  });
  assert.equal((await failure(bank.charge("", { metadata: { early: "" } }))).handled, "no");
  assert.equal((await failure(bank.charge(""))).handled, "yes");
  await failure(bank.charge("", { metadata: { impatient: "" } }));
  await failure(running);
  assert.deepEqual([seen, bank.counts.charges], [["no", "yes", "yes"], 2]);
});

test("an interceptor learns that its own attempt was not sent, after an earlier one and from an outbox", async () => {
  await using bank = await openBank();
  let sendUnsent = (): Promise<unknown> => assert.fail("No call was kept");
  bank.client.use(async (request, next) => {
    sendUnsent = () => next({ ...request, signal: AbortSignal.abort() });
    const reply = await next(request);
    assert.equal((await failure(sendUnsent())).handled, "no");
    return reply;
  });
  bank.client.use(async (request, next) => await next(request));
  await bank.charge("");
  assert.equal((await failure(sendUnsent())).handled, "no");
});

test("a late next is sent after a success, and rejects after a failure", async () => {
  await using bank = await openBank();
  const { charge } = bank;
  let sendLate = (): Promise<unknown> => assert.fail("No call was kept");
  bank.client.use(async (request, next) => {
    sendLate = () => next(request);
    if (request.metadata.has("slow")) throw new RpcError("deadline_exceeded", "Too slow");
    return next(request);
  });
  await charge("");
  await sendLate();
  assert.equal(bank.counts.charges, 2);

  for (const fail of [() => charge("fail"), () => charge("", { metadata: { slow: "" } })]) {
    await failure(fail());
    const before: number = bank.counts.charges;
    await assert.rejects(sendLate(), { code: "cancelled", message: /called next\(\) after its call had failed/ });
    assert.equal(bank.counts.charges, before);
  }
});

test("a failure that an interceptor has handled is no unhandled rejection of an earlier one", async () => {
  await using bank = await openBank();
  const logged = deferred<unknown>();
  bank.client.use(async (request, next) => {
    void next(request);
    return { streaming: false, message: 7, metadata: new Metadata(), trailers: new Metadata() };
  });
  bank.client.use((request, next) => {
    const reply = (async () => await next(request))();
    reply.catch(logged.resolve);
    return reply;
  });
  assert.equal(await bank.charge("fail"), 7);
  await logged.promise;
  // The test runner fails a test during which a rejection is unhandled.
  await setImmediate();
});
