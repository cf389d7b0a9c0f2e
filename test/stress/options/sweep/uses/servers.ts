// Servers that listen, forward, shut down, or are mounted in a host.
import {
  createClient,
  createServer,
  forward,
  memoryRegistry,
  memoryReplyStore,
  serverStream,
  service,
  shutdownOnSignals,
  tcp,
  unary,
} from "pipit";
import type { Transport } from "pipit/core";
import { httpHandler } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { serveAdmin } from "pipit/server/admin";
import { thriftUdp } from "pipit/thrift";
import type { Trial, Use } from "../trial.ts";
import { count, echo, empty, Events, idl, Text, Unary } from "./fixtures.ts";

function serverOf(trial: Trial, options?: object) {
  return trial.own(createServer({ replyStore: memoryReplyStore(), ...trial.system, onError: trial.log, ...options }));
}

function echoServer(trial: Trial, options?: object) {
  return serverOf(trial, options).handle(Unary, { say: echo, wait: echo });
}

async function clientOf(
  server: Pick<ReturnType<typeof serverOf>, "listen">,
  trial: Trial,
  transport: Transport = tcp(),
) {
  const { port } = await server.listen({ transport });
  return trial.own(createClient({ target: `127.0.0.1:${port}`, transport, ...trial.system }));
}

/** Observes where a server asks to listen. It always gets a free loopback port instead. */
export function listening(transport: Transport): Use {
  return async (options, trial) => {
    const registry = memoryRegistry();
    await echoServer(trial, { registry }).listen({ transport, ...options });
    trial.observe("listens on", trial.requestedAddresses);
    trial.observe(
      "advertises",
      (await registry.list(Unary.name)).instances.map(({ host }) => host),
    );
  };
}

export async function method(options: object, trial: Trial): Promise<void> {
  const isForStreams = ["newest", "subscription"].includes(trial.option.name);
  const Methods = service("t.Methods", {
    wait: unary(Text, Text, isForStreams ? {} : options),
    list: serverStream(Text, Text, options),
  });
  const server = serverOf(trial).handle(Methods, {
    wait: (request) => trial.sleep(1500).then(() => request),
    async *list(request) {
      for (let i = 0; i < 40; i++) yield request;
    },
  });
  const stub = (await clientOf(server, trial)).service(Methods);
  await trial.step("stream", () => count(stub.list(empty)));
  await trial.step("slow", () => stub.wait(empty));
}

export async function gateway(options: object, trial: Trial): Promise<void> {
  const backend = await clientOf(echoServer(trial), trial);
  const client = await clientOf(serverOf(trial).handle(Unary, forward(backend, Unary, options)), trial);
  await trial.step("call", () => client.service(Unary).say(empty));
}

export async function overThriftUdp(options: object, trial: Trial): Promise<void> {
  const server = serverOf(trial).handle(Events, { notify: (request) => trial.observe("received", request) });
  const client = await clientOf(server, trial, thriftUdp({ idl, ...options }));
  await client.service(Events).notify(empty);
  await trial.sleep(100);
}

/** The client's `fetch` calls the handler directly, whatever its URL. */
export async function mounted(
  setup: { readonly handler?: object; readonly client?: object },
  trial: Trial,
): Promise<void> {
  const handler = httpHandler(echoServer(trial, { strict: { except: ["authentication"] } }), setup.handler);
  const fetch = (url: string, init: RequestInit) => handler.fetch(new Request(new URL(url, "http://localhost"), init));
  const stub = createFetchClient(Unary, { url: "/", ...setup.client, fetch });
  await trial.step("call", () => stub.say(empty));
}

export async function shutdown(options: object, trial: Trial): Promise<void> {
  const others = process.listeners("SIGTERM");
  trial.defer(shutdownOnSignals(echoServer(trial), { clock: trial.clock, ...options }));
  const added = process.listeners("SIGTERM").filter((listener) => !others.includes(listener));
  for (const listener of added) listener("SIGTERM");
  await trial.sleep(100);
  trial.observe("listeners and errors", [added.length, trial.errors]);
}

export const admin: Use = (options, trial) =>
  serveAdmin(echoServer(trial), { token: "a token for this test", ...options });
