import assert from "node:assert/strict";
import { test } from "node:test";
import { callLog, type CallOptions, service, unary } from "@pipit/core";
import { scriptedClient } from "./support/scripted-client.ts";
import {
  broadcast,
  type ClientOptions,
  failback,
  failfast,
  failover,
  failsafe,
  type PipitClient,
} from "../src/index.ts";
import { createQueries } from "../src/query/create-queries.ts";
import { resumeStream } from "../src/resume/resume-stream.ts";

const Bank = service("test.Bank", { pay: unary<string, string>({ idempotency: "once" }) });
const { pay } = Bank.methods;
type Send = (client: PipitClient, options: CallOptions) => Promise<unknown>;

/** Call options of which a spread copies nothing. */
class Job {
  #ends = 0;

  get idempotencyKey(): string {
    return "job-7";
  }

  get ends(): number {
    return this.#ends;
  }

  onEnd(): void {
    this.#ends++;
  }
}

const call: Send = (client, options) => client.call(pay, "tea", options);
const withInterceptor = (client: PipitClient): PipitClient => client.use((request, next) => next(request));
const defaults = { metadata: { app: "shop" } };

for (const [name, clientOptions, send] of [
  ["nothing else", {}, call],
  ["defaults", { defaults }, call],
  ["an interceptor", {}, (client, options) => call(withInterceptor(client), options)],
  ["a fallback", { fallback: () => "later" }, call],
  ["the options of its service", {}, (client, options) => client.service(Bank, options).pay("tea")],
  ["callLog", {}, (client, options) => callLog().wrap(client.service(Bank)).pay("tea", options)],
  ["failover", { defaults }, (client, options) => failover(client, pay, "tea", options)],
  ["failfast", {}, (client, options) => failfast(client, pay, "tea", options)],
  ["failsafe", {}, (client, options) => failsafe(client, pay, "tea", options)],
  ["failback", {}, (client, options) => failback(client, pay, options).call("tea")],
  ["broadcast", {}, (client, options) => broadcast(client, pay, "tea", options)],
] satisfies [string, Partial<ClientOptions>, Send][]) {
  test(`a call with ${name} uses the getters and methods of a class as options`, async (t) => {
    t.mock.method(console, "log", () => undefined);
    const { client, clock, transport } = scriptedClient(clientOptions);
    const job = new Job();
    const reply = send(client, job);
    await clock.advance(1);
    assert.equal(transport.last.calls[0]?.idempotencyKey, "job-7");
    transport.last.answer("paid");
    await reply;
    assert.equal(job.ends, 1);
  });
}

test("the signal of a Request cancels a call, also with defaults and an interceptor", async () => {
  const { client } = scriptedClient({ defaults });
  const request = new Request("http://localhost/", { signal: AbortSignal.abort() });
  await assert.rejects(call(withInterceptor(client), request), { code: "cancelled" });
});

test("the getters of a client's defaults apply, with and without the options of a call", async () => {
  const { client, clock, transport } = scriptedClient({ defaults: new Job() });
  const replies = [client.call(pay, "tea"), client.call(pay, "tea", { timeoutMs: 500 })];
  await clock.advance(1);
  assert.deepEqual(
    transport.last.calls.map(({ idempotencyKey }) => idempotencyKey),
    ["job-7", "job-7"],
  );
  for (const _ of replies) transport.last.answer("paid");
  await Promise.all(replies);
});

test("resumeStream and queries pass on an option that is a getter", async () => {
  class Tenant implements CallOptions {
    readonly signal = undefined;

    get hashKey(): string {
      return "a";
    }
  }
  const sent: unknown[] = [];
  async function* watch(_: string, options?: CallOptions): AsyncGenerator<unknown> {
    yield options?.hashKey;
  }
  for await (const hashKey of resumeStream(watch, () => "", new Tenant())) sent.push(hashKey);
  const Posts = service("test.Posts", { list: unary<{ after: number }, unknown>() });
  const { list } = createQueries(Posts, {
    list: async (_: { after: number }, options?: CallOptions) => options?.hashKey,
  });
  const { signal } = new AbortController();
  const paging = { cursor: "after", getNextPageParam: () => undefined } as const;
  sent.push(await list.queryOptions({ after: 0 }, new Tenant()).queryFn({ signal }));
  sent.push(await list.infiniteQueryOptions({ after: 0 }, paging, new Tenant()).queryFn({ signal, pageParam: 0 }));
  assert.deepEqual(sent, ["a", "a", "a"]);
});
