import assert from "node:assert/strict";
import { test } from "node:test";
import { isFilledDefault, withFilledDefaults } from "@pipit/codec/internal";
import { type RpcError, service, unary } from "@pipit/core";
import { type Failback, failback, type FailbackOptions } from "../src/index.ts";
import { scriptedClient } from "./support/scripted-client.ts";

const { send } = service("client.Mail", { send: unary<object, string>({ idempotency: "idempotent" }) }).methods;

/** A queue that retries every 100 ms. `dropped` lists the codes that `onGiveUp` got. */
function mailQueue(options: FailbackOptions = {}) {
  const scripted = scriptedClient({ retries: false });
  const dropped: string[] = [];
  const onGiveUp = ({ code }: RpcError): void => void dropped.push(code);
  const queue: Failback<object, string> = failback(scripted.client, send, { intervalMs: 100, onGiveUp, ...options });
  /** Makes a call whose first try fails. */
  async function failFirst(request: object = {}): Promise<string> {
    const result = queue.call(request).then(
      () => "queued",
      ({ code }: RpcError) => code,
    );
    await scripted.clock.advance(1);
    scripted.failAttempts();
    return result;
  }
  return { ...scripted, queue, dropped, failFirst };
}

test("failback rejects a call that it will not try again", async () => {
  const [single, closedQueue, closedClient] = [mailQueue({ maxTries: 1 }), mailQueue(), mailQueue()];
  closedQueue.queue.close();
  await closedClient.client.close();
  assert.deepEqual([await single.failFirst(), await closedQueue.failFirst()], ["unavailable", "unavailable"]);
  await assert.rejects(closedClient.queue.call({}), /The client is closed/);
  for (const { queue, dropped } of [single, closedQueue, closedClient])
    assert.deepEqual([queue.pending, dropped], [0, []]);
});

for (const closed of ["queue", "client"] as const) {
  test(`closing the ${closed} reports each call that failback has queued, once`, async () => {
    const mail = mailQueue();
    assert.deepEqual([await mail.failFirst(), await mail.failFirst()], ["queued", "queued"]);
    await mail[closed].close();
    assert.deepEqual([mail.queue.pending, mail.dropped], [0, ["cancelled", "cancelled"]]);
    mail.queue.close();
    await mail.clock.advance(1000);
    assert.equal(mail.dropped.length, 2);
  });
}

test("a try that is under way when failback closes is reported only if it fails", async () => {
  const { clock, transport, queue, dropped, failFirst, failAttempts } = mailQueue();
  await failFirst();
  await failFirst();
  await clock.advance(100);
  queue.close();
  transport.last.answer("sent");
  failAttempts();
  await clock.advance(1000);
  assert.deepEqual([queue.pending, dropped], [0, ["unavailable"]]);
});

test("onGiveUp may close the queue while the client closes", async () => {
  let count = 0;
  const mail = mailQueue({ onGiveUp: () => (count++, mail.queue.close()) });
  for (let i = 0; i < 3; i++) await mail.failFirst();
  await mail.client.close();
  assert.equal(count, 3);
});

test("without onGiveUp, failback warns of a dropped call", async (t) => {
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  const { queue, failFirst } = mailQueue({ onGiveUp: undefined });
  await failFirst();
  queue.close();
  assert.deepEqual(
    warn.mock.calls.map((call) => call.arguments[0]),
    ["failback dropped a call of client.Mail/send: The failback queue was closed"],
  );
});

test("each try of failback gives interceptors the request and the metadata as they were in call", async () => {
  const create = () => ({
    to: ["ada"],
    at: new Date(0),
    body: Buffer.of(1),
    seen: new Map([["ada", new Set([1])]]),
    stamps: 0,
  });
  const metadata = { tenant: "a" };
  const { client, clock, transport, failFirst } = mailQueue({ metadata });
  client.use((request, next) => {
    if (!request.streaming) (request.message as { stamps: number }).stamps++;
    return next(request);
  });
  const request = create();
  await failFirst(request);
  request.to[0] = metadata.tenant = "bob";
  request.at.setTime(1);
  request.body.fill(2);
  request.seen.get("ada")?.clear();
  await clock.advance(100);
  const [retry] = transport.last.calls;
  assert.deepEqual([retry?.request, retry?.metadata?.text("tenant")], [{ ...create(), stamps: 1 }, "a"]);
});

test("failback's copy for interceptors keeps hidden fields, and which defaults a decoder has filled in", async () => {
  const { client, clock, transport, failFirst } = mailQueue();
  client.use((request, next) => next(request));
  await failFirst(withFilledDefaults({ limit: 10 }, ["limit"]));
  await failFirst(Object.defineProperty({}, "to", { value: "ada" }));
  await clock.advance(100);
  const [decoded, hidden] = transport.last.calls.map(({ request }) => request as { to?: string });
  assert.deepEqual([isFilledDefault(decoded ?? {}, "limit"), hidden?.to], [true, "ada"]);
});

class Mail {
  to = "ada";
  stamps = 0;
}

test("failback with an interceptor resends a class instance, or its earlier data if it has changed", async () => {
  const { client, clock, transport, dropped, failFirst } = mailQueue();
  client.use((request, next) => next(request));
  const [kept, reused, reusedAtOnce] = [new Mail(), new Mail(), new Mail()];
  await failFirst(kept);
  await failFirst(reused);
  const queued = failFirst(reusedAtOnce);
  reused.to = reusedAtOnce.to = "bob";
  await queued;
  await clock.advance(100);
  const data = { to: "ada", stamps: 0 };
  assert.deepEqual([transport.last.calls.map(({ request }) => request), dropped], [[new Mail(), data, data], []]);
});

test("an interceptor may change a class instance in each try of failback", async () => {
  const { client, clock, transport, failFirst } = mailQueue();
  client.use((request, next) => {
    if (!request.streaming) (request.message as Mail).stamps++;
    return next(request);
  });
  await failFirst(new Mail());
  await clock.advance(100);
  assert.deepEqual(transport.last.calls[0]?.request, { to: "ada", stamps: 1 });
});
