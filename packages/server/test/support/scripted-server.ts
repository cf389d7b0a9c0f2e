import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { clientStream, type Context, oneway, RpcError, serverStream, service, unary } from "@pipit/core";
import { type VirtualClock, virtualClock } from "@pipit/simulation";
import { createServer, type HandleOptions, memoryReplyStore, type ServerOptions } from "../../src/index.ts";
import { type CallScript, ListeningTransport, type ScriptedCall } from "./listening-transport.ts";

/** The request of a method of {@link Scripts} is the function that handles it. */
export type Script = (context: Context) => unknown;

const Scripts = service("server.Scripts", {
  unary: unary<Script, unknown>(),
  other: unary<Script, unknown>(),
  once: unary<Script, unknown>({ idempotency: "once" }),
  oneway: oneway<Script>(),
  stream: serverStream<Script, unknown>(),
  subscription: serverStream<Script, unknown>({ subscription: true }),
  upload: clientStream<unknown, unknown>(),
});

export const cancelled = new RpcError("cancelled", "The caller left");

export const never = (): Promise<never> => new Promise(() => undefined);

/** Starts a server with a virtual clock, whose calls bring their own handlers. It closes at the end of the test. */
export async function scriptedServer(t: TestContext, options: ServerOptions = {}, handleOptions: HandleOptions = {}) {
  const clock: VirtualClock = virtualClock();
  const now = clock.now.bind(clock);
  let blockedMs = 0;
  clock.now = () => now() + blockedMs;
  const reported: unknown[] = [];
  const run = (script: Script, context: Context): never => script(context) as never;
  const handlers = { unary: run, other: run, once: run, oneway: run, stream: run, subscription: run };
  const server = createServer({
    replyStore: memoryReplyStore({ clock }),
    callerKey: () => "",
    clock,
    onError: (error) => void reported.push(error),
    ...options,
  });
  server.handle(Scripts, { ...handlers, upload: (requests) => requests[Symbol.asyncIterator]().next() }, handleOptions);
  const transport = new ListeningTransport();
  await server.listen({ transport });
  t.after(() => clock.runUntil(server.close({ graceMs: 0 })));

  function call(method: keyof typeof Scripts.methods, script: Script, more?: CallScript): ScriptedCall {
    return transport.call(Scripts.methods[method], script, more);
  }

  /** Makes a call whose handler runs until `finish`. */
  function start(method: keyof typeof Scripts.methods, more?: CallScript) {
    let context: Context | undefined;
    let finish!: (result?: unknown) => void;
    const result = new Promise((resolve) => (finish = resolve));
    const incoming = call(method, (given) => ((context = given), result), more);
    return {
      incoming,
      finish,
      hasStarted: (): boolean => context !== undefined,
      context: (): Context => context ?? assert.fail("The handler has not started"),
    };
  }

  return {
    clock,
    server,
    transport,
    methods: Scripts.methods,
    /** What `onError` has got. */
    reported,
    call,
    start,
    sleep: (ms: number) => new Promise<void>((resolve) => clock.after(ms, resolve)),
    /** As if a handler had blocked the event loop: time passes, but no timer fires. */
    block: (ms: number): void => void (blockedMs += ms),
  };
}
