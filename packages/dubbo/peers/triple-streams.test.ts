// Streams of Java interfaces, which only Triple carries: Java calls Pipit, and Pipit calls Java.
import { host } from "./own-network.ts"; // before everything else
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { dubbo } from "@pipit/dubbo";
import {
  bidi,
  clientStream,
  createClient,
  createServer,
  i32,
  RpcError,
  serverStream,
  service,
  string,
  struct,
  unary,
} from "pipit";
import { until } from "../../../tooling/until.ts";
import { JavaPeer } from "./java-peer.ts";
import { User, user } from "./user-service.ts";

const timeout = 120_000;
const polling = { timeoutMs: timeout, intervalMs: 20 };
const java = new JavaPeer({ program: "triple.TriplePeer" });
after(() => java.stop());

/** `org.acme.triple.StreamService` in Java. */
const Streams = service("org.acme.triple.StreamService", {
  count: serverStream(i32, i32),
  watch: serverStream(struct({}), string),
  enroll: clientStream(User, string),
  chat: bidi(string, string),
  ended: unary(struct({}), string),
});

test("a consumer in Java calls streams of a Pipit server", { timeout }, async () => {
  let ended = "";
  const server = createServer({ onError: () => undefined }).handle(Streams, {
    *count(failAt) {
      for (let i = 0; i < 1000; i++) {
        if (i === failAt) throw new RpcError("not_found", `No number ${i}`);
        yield i;
      }
    },
    async *watch(_request, { signal }) {
      try {
        for (let i = 0; !signal.aborted; i++) yield `${i} ${"long text ".repeat(100)}`;
      } finally {
        ended = "watch was cancelled";
      }
    },
    async enroll(users) {
      const names: string[] = [];
      for await (const { name } of users) names.push(name);
      return names.join(", ");
    },
    async *chat(lines) {
      try {
        for await (const line of lines) {
          if (line === "fail") throw new RpcError("aborted", "No answer");
          yield `You said ${line}`;
        }
      } catch (error) {
        if (RpcError.from(error).code === "cancelled") ended = "chat was cancelled";
        throw error;
      }
    },
    ended: () => ended,
  });
  // As in a generated contract, the types are without the observer, which Java names.
  const overloads = { count: ["int"], watch: [], chat: ["java.lang.String"] };
  const { port } = await server.listen({ transport: dubbo({ overloads }) });
  assert.deepEqual(await java.ask(`streams tri://${host}:${port}`), [
    "count: completed after 1000",
    "count slowly: completed after 1000",
    "count to an error: failed with StatusRpcException NOT_FOUND : No number 3 after [0, 1, 2]",
    "watch: 0 long text, watch was cancelled",
    "enroll: completed [Ann, Bo, Cy]",
    "chat: completed [You said one, You said two]",
    "chat to an error: failed with StatusRpcException ABORTED : No answer [You said one]",
    "chat to a cancel: chat was cancelled",
  ]);
  await server.close();
});

test("a Pipit client calls streams of a provider in Java", { timeout }, async () => {
  await java.ask("provide 50061");
  const client = createClient({ target: `${host}:50061`, transport: dubbo() });
  const streams = client.service(Streams);
  const read = async <T>(items: AsyncIterable<T>, pauseMs = 0): Promise<[T[], RpcError | undefined]> => {
    const all: T[] = [];
    try {
      for await (const item of items) {
        all.push(item);
        if (pauseMs > 0) await sleep(pauseMs);
      }
    } catch (error) {
      return [all, RpcError.from(error)];
    }
    return [all, undefined];
  };
  const thousand = Array.from({ length: 1000 }, (_, i) => i);
  assert.deepEqual(await read(streams.count(-1)), [thousand, undefined]);
  assert.deepEqual(await read(streams.count(-1), 1), [thousand, undefined]);
  const [numbers, error] = await read(streams.count(3));
  assert.deepEqual(numbers, [0, 1, 2]);
  assert.match(String(error?.message), /No number 3/);

  let texts = 0;
  for await (const text of streams.watch({})) {
    assert.equal(text, `${texts} ${"long text ".repeat(100)}`);
    if (++texts === 500) break;
  }
  await until(async () => (await streams.ended({})) === "watch was cancelled", polling);

  assert.equal(await streams.enroll([user(1, "Ann"), user(2, "Bo"), user(3, "Cy")]), "Ann, Bo, Cy");
  assert.deepEqual(await read(streams.chat(["one", "two"])), [["You said one", "You said two"], undefined]);
  const [answers, failure] = await read(streams.chat(["one", "fail"]));
  assert.deepEqual(answers, ["You said one"]);
  assert.match(String(failure?.message), /No answer/);
  async function* endless(): AsyncGenerator<string> {
    for (;;) {
      yield "more";
      await sleep(5);
    }
  }
  for await (const answer of streams.chat(endless())) {
    assert.equal(answer, "You said more");
    break;
  }
  await until(async () => (await streams.ended({})) === "chat was cancelled", polling);
  await client.close();
});
