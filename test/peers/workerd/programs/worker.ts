// A Cloudflare Worker, written as the manual shows it: the server is created at the top level.
import { AsyncLocalStorage } from "node:async_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { afterCall, type Context, createServer, type EndedCall, memoryReplyStore, RpcError } from "pipit";
import { createLocalClient, createLocals, httpHandler } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { Edge } from "./edge.ts";

interface Env {
  readonly SITE: string;
  /** A service binding to this Worker. */
  readonly SELF?: { fetch(url: string, init: RequestInit): Promise<Response> };
}

const seen: string[] = [];
const request = new AsyncLocalStorage<string | null>();
const bindings = createLocals((_request: Request, env: Env) => env);
let payments = 0;

const server = createServer({
  strict: { except: ["schemas"] },
  replyStore: memoryReplyStore(),
  identify: async ({ metadata }) => (await sleep(1), metadata.text("user")),
  onError: (error) => void seen.push(String(error)),
}).use((call, next) => {
  const name = call.metadata.text("audit");
  if (name !== undefined) afterCall(call, ({ code }) => record(`${name} intercepted: ${code}`));
  return next(call);
});
server.handle(Edge, {
  async who(delayMs, context) {
    await sleep(delayMs);
    return `${context.user} ${request.getStore()} ${bindings.get(context)?.SITE}`;
  },
  async *count(to, { user }) {
    for (let i = 0; i < to; i++) yield await sleep(2, `${user} ${request.getStore()} ${i}`);
  },
  save: (row) => row,
  readFile: async (file) => `${file.name} ${file.type} ${(await file.text()).length}`,
  repeat: (count) => "x".repeat(count),
  async pay(name) {
    seen.push(`${name} started`);
    await until(`${name} finished`);
    return ++payments;
  },
  async *quiet(name) {
    await until(`${name} finished`);
    yield seen.at(-1) ?? "";
  },
  finish: (name) => (seen.push(`${name} finished`), name),
  async leave({ method, name }, context) {
    const self = bindings.get(context)?.SELF;
    const options = { url: "https://self", headers: { user: context.user }, fetch: self?.fetch.bind(self) };
    const controller = new AbortController();
    const call = createFetchClient(Edge, options)[method](name, {
      idempotencyKey: method === "pay" ? name : undefined,
      signal: controller.signal,
      timeoutMs: Infinity,
    });
    await until(`${name} started`);
    controller.abort();
    return call.then(String, ({ code }: RpcError) => code);
  },
  async hang(name, { signal }) {
    seen.push(`${name} started`);
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
    // Cleaning up takes I/O, after the response has been sent.
    seen.push(await sleep(20, `${name} aborted`));
    return name;
  },
  async *tick(name) {
    try {
      for (let i = 0; ; i++) yield await sleep(5, i);
    } finally {
      seen.push(`${name} stopped`);
    }
  },
  audited({ name, ending }, context) {
    if (ending === "broken audit") afterCall(context, () => sleep(20).then(() => Promise.reject(new Error(name))));
    else afterCall(context, (ended) => audit(name, context, ended));
    if (ending === "error") throw new RpcError("not_found", name);
    return ending === "wait" ? sleep(60_000, name, { signal: context.signal }) : name;
  },
  async *metered(name, context) {
    afterCall(context, (ended) => audit(name, context, ended));
    for (let i = 0; ; i++) yield await sleep(5, i);
  },
  crash: (text) => Promise.reject(new Error(text)),
  render: (delayMs, { user }): Promise<string> =>
    createLocalClient(Edge, rpc, { headers: { user } }, { SITE: "local" }).who(delayMs),
  events: () => ({ seen, inFlight: server.stats().inFlight }),
});
const rpc = httpHandler(server, { locals: bindings });

/** Makes a subrequest after the response, which the runtime allows only while the request is extended. */
async function audit(name: string, context: Context, { code }: EndedCall): Promise<void> {
  const self = bindings.get(context)?.SELF;
  const options = { url: "https://self", headers: { user: String(context.user) }, fetch: self?.fetch.bind(self) };
  const who = await createFetchClient(Edge, options).who(20);
  await record(`${name} audited: ${code}, ${request.getStore()}, ${who}`);
}

async function record(event: string): Promise<void> {
  seen.push(await sleep(20, event));
}

async function until(event: string): Promise<void> {
  for (let tries = 0; tries < 4000 && !seen.includes(event); tries++) await sleep(5);
}

// oxlint-disable-next-line import/no-default-export -- the entry point of a Worker
export default {
  fetch: (incoming: Request, env: Env) => request.run(incoming.headers.get("user"), () => rpc.fetch(incoming, env)),
};
