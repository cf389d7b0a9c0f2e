// The Worker behind gateway.ts. Each text that the gateway's callers must not read contains PRIVATE.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { createServer, memoryReplyStore } from "pipit";
import { createLocals, httpHandler } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { Shop } from "./shop.ts";

interface Env {
  readonly GATEWAY: { fetch(url: string, init: RequestInit): Promise<Response> };
}

const gateways = createLocals((_request: Request, env: Env) => env.GATEWAY);
const orderCounts = new Map<string, number>();
const counting = new Set<string>();
let nextFailure: "before" | "after" | undefined;

const server = createServer({
  replyStore: memoryReplyStore(),
  identify: ({ metadata }) => metadata.text("x-user"),
}).handle(Shop, {
  async buy(item, { user, replyMetadata }) {
    const count = (orderCounts.get(item) ?? 0) + 1;
    orderCounts.set(item, count);
    replyMetadata.append("set-cookie", "cart=empty");
    replyMetadata.append("set-cookie", `last=${item}`);
    replyMetadata.set("shard", "PRIVATE-3");
    return sleep(20, `${item} ${count} for ${user}`);
  },
  async upload({ title, file }, { user }) {
    const hash = createHash("sha256").update(new Uint8Array(await file.arrayBuffer()));
    return `${user} ${title} ${file.name} ${file.type} ${hash.digest("hex")}`;
  },
  async *count(to, { user }) {
    counting.add(user);
    try {
      for (let i = 0; i < to; i++) yield await sleep(5, `${user} ${i}`);
    } finally {
      counting.delete(user);
    }
  },
  isCounting: (user) => counting.has(user),
  async leaveCount(user, context) {
    const gateway = gateways.get(context);
    assert.ok(gateway);
    const options = { url: "https://gateway.invalid", headers: { user }, fetch: gateway.fetch.bind(gateway) };
    for await (const _ of createFetchClient(Shop, options).count(1_000_000)) return counting.has(user);
    return false;
  },
  failNext(when) {
    nextFailure = when;
  },
});
const rpc = httpHandler(server, { locals: gateways });

// oxlint-disable-next-line import/no-default-export -- the entry point of a Worker
export default {
  async fetch(request: Request, env: Env): Promise<Response> {
    const failure = nextFailure;
    nextFailure = undefined;
    if (failure === undefined) return rpc.fetch(request, env);
    if (failure === "after") await (await rpc.fetch(request, env)).text();
    throw new Error("PRIVATE-3 is restarting");
  },
};
