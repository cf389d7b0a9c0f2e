import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer as createTcpServer } from "node:net";
import type { TestContext } from "node:test";
import { inspect } from "node:util";
import {
  createClient,
  type ClientOptions,
  createServer,
  forward,
  type ForwardOptions,
  isRpcError,
  type RpcError,
  type Interceptor,
} from "pipit";
import { http, type HttpOptions } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import type { Untyped } from "../../../../recipes/support.ts";

const timeoutMs = 60_000;

/** What no response may contain, whichever call it answers. */
const traces: readonly RegExp[] = [
  /\d+\.\d+\.\d+\.\d+|localhost|\.internal\b/,
  // Java's stack traces, as text and as serialized objects.
  /\.java\b|\bjava\.(lang|util|io)\.|org\.apache\.|StackTraceElement|UserServiceImpl/,
  /Traceback|\.py\b/,
];

/** A gateway in front of one server. */
export interface Bridge {
  /** The fetch client of each contract, in the order given. */
  readonly pages: readonly Untyped[];
  /**
   * Asserts that a call fails, and that the gateway logs `secret` instead of sending it.
   *
   * @param code the caller's. Default: the code that the gateway has received
   */
  assertHidden(call: () => Promise<unknown>, secret: RegExp, code?: string): Promise<void>;
  /** The messages that the gateway's `onError` has received since the last call of this function. */
  takeLog(): string;
  /** Asserts that no response so far has matched any of these patterns. */
  assertNotSent(patterns: readonly RegExp[]): void;
  /** Asserts that no response so far has contained a stack trace or the server's address. */
  assertNoTraces(): void;
}

/** How a gateway differs from the default one. */
export interface GatewayOptions {
  readonly forwarding?: ForwardOptions;
  readonly http?: HttpOptions;
  readonly interceptor?: Interceptor;
}

/** Starts a gateway that forwards these contracts, and records every byte that it sends to its callers. */
export async function startBridge(
  t: TestContext,
  contracts: readonly Untyped[],
  options: ClientOptions & { readonly target: string },
  { forwarding = {}, http: httpOptions, interceptor }: GatewayOptions = {},
): Promise<Bridge> {
  const logged: unknown[] = [];
  // By default, a call waits until its deadline for a lost server to restart.
  const backend = createClient({ ...options, defaults: { waitForReady: false } });
  const gateway = createServer({ onError: (error) => void logged.push(error) });
  for (const contract of contracts) gateway.handle(contract, forward(backend, contract, forwarding) as Untyped);
  if (interceptor !== undefined) gateway.use(interceptor);
  t.after(() => Promise.all([gateway.close({ graceMs: 0 }), backend.close({ graceMs: 0 })]));
  const { port } = await gateway.listen({ host: "127.0.0.1", transport: http(httpOptions) });
  const { url, responses } = await startRecorder(t, port);
  const backendPort = new RegExp(`:${options.target.split(":").at(-1)}\\b`);

  function assertNotSent(patterns: readonly RegExp[]): void {
    assert.match(responses(), /^HTTP\/1\.1 /);
    for (const text of withDecodedBase64(responses())) {
      for (const pattern of patterns) assert.doesNotMatch(text, pattern);
    }
  }

  return {
    pages: contracts.map((contract) => createFetchClient(contract, { url, timeoutMs })),
    takeLog: () => logged.splice(0).join("\n"),
    assertNotSent,
    assertNoTraces: () => assertNotSent([...traces, backendPort]),
    async assertHidden(call, secret, code) {
      logged.length = 0;
      const error = await failureOf(call());
      assertNotSent([...traces, backendPort, secret]);
      const received = logged.find((one) => isRpcError(one));
      assert.match(received?.message ?? inspect(logged), secret);
      assert.equal(error.code, code ?? received?.code);
      assert.equal(error.data, undefined);
    },
  };
}

/** Returns the error of a call that must fail. */
export async function failureOf(call: Promise<unknown>): Promise<RpcError> {
  const outcome = await call.catch((error: unknown) => error);
  assert.ok(isRpcError(outcome), `Expected an RpcError, got ${inspect(outcome)}`);
  return outcome;
}

/** A TCP relay that keeps the responses as they were sent, with their headers and trailers. */
async function startRecorder(t: TestContext, port: number): Promise<{ url: string; responses: () => string }> {
  const chunks: Buffer[] = [];
  const relay = createTcpServer((caller) => {
    const gateway = connect(port, "127.0.0.1");
    gateway.on("data", (chunk: Buffer) => chunks.push(chunk));
    gateway.on("error", () => caller.destroy());
    caller.on("error", () => gateway.destroy());
    caller.pipe(gateway).pipe(caller);
  });
  await once(relay.listen(0, "127.0.0.1"), "listening");
  t.after(() => void relay.close());
  return {
    url: `http://127.0.0.1:${(relay.address() as AddressInfo).port}`,
    responses: () => Buffer.concat(chunks).toString("latin1"),
  };
}

/** Returns the text and all that it holds in base64: error details, binary metadata, and unknown fields. */
function withDecodedBase64(text: string): string[] {
  const encoded = text.match(/[\w+/-]{12,}/g) ?? [];
  return [text, ...encoded.flatMap((part) => withDecodedBase64(Buffer.from(part, "base64").toString("latin1")))];
}
