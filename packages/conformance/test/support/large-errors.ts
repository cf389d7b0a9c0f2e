// The errors whose size a caller decides, over gRPC and Triple, through a proxy that has 4 KiB for their headers.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import {
  array,
  checked,
  createClient,
  createServer,
  issuesOf,
  RpcError,
  service,
  string,
  struct,
  tcp,
  unary,
} from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { parseProto } from "pipit/protobuf";
import { z } from "zod";
import { failure } from "./outcome.ts";

const proto = parseProto(`
  syntax = "proto3";
  package large;
  message Form { repeated string fields = 1; string message = 2; }
  service Forms { rpc save(Form) returns (Form); }`);

/** A request that gets an issue with its `message` for each of its `fields`. */
const Form = struct({ fields: array(string), message: string }, { name: "large.Form" });
const rules = z
  .object({ fields: z.array(z.string()), message: z.string() })
  .superRefine(({ fields, message }, context) => {
    for (const field of fields) context.addIssue({ code: "custom", path: [field], message });
  });
const Forms = service("large.Forms", { save: unary(Form, Form) });
const CheckedForms = service("large.Forms", { save: unary(checked(Form, rules), Form) });

const transports = { gRPC: () => grpc({ proto }), Triple: () => dubbo(), native: () => tcp(), Connect: () => http() };
type Protocol = keyof typeof transports;

/** Starts a proxy in front of a port for the length of a test, and returns the proxy's port. */
type StartProxy = (t: TestContext, port: number) => Promise<number>;

export const fieldNames = (length: number): string[] => Array.from({ length }, (_, i) => `field${i}`);

function clientOf(t: TestContext, protocol: Protocol, port: number) {
  const client = createClient({
    target: `127.0.0.1:${port}`,
    transport: transports[protocol](),
    retries: false,
    defaults: { timeoutMs: 60_000, waitForReady: true },
  });
  t.after(() => client.close({ graceMs: 0 }));
  return client;
}

/** Returns a function that gives the error of a form. */
export function connect(
  t: TestContext,
  protocol: Protocol,
  port: number,
): (fields: string[], message: string) => Promise<RpcError> {
  const { save } = clientOf(t, protocol, port).service(Forms);
  return (fields, message) => failure(save({ fields, message }));
}

/** Starts a server that validates forms, and fails valid ones with `error`. Returns its port. */
export async function serveForms(
  t: TestContext,
  protocol: Protocol,
  error: Error = new Error("错误".repeat(5000)),
): Promise<number> {
  const server = createServer({ onError() {} }).handle(CheckedForms, { save: () => Promise.reject(error) });
  t.after(() => server.close({ graceMs: 0 }));
  return (await server.listen({ transport: transports[protocol]() })).port;
}

/** Starts a gateway that forwards the errors of `backend`, with a trailer of its own. Returns its port. */
export async function serveGateway(
  t: TestContext,
  protocol: Protocol,
  backend: ReturnType<typeof connect>,
  trailerBytes = 400,
): Promise<number> {
  const server = createServer({ onError() {} }).handle(Forms, {
    async save({ fields, message }, { trailers }) {
      trailers.set("x-trace", "t".repeat(trailerBytes));
      throw RpcError.forward(await backend([...fields], message));
    },
  });
  t.after(() => server.close({ graceMs: 0 }));
  return (await server.listen({ transport: transports[protocol]() })).port;
}

/** The fields and message of a form, and the least number of issues that its caller must get. */
const forms: readonly (readonly [string[], string, number])[] = [
  [fieldNames(300), "Invalid input: expected string, received undefined", 20],
  [fieldNames(300), "无效输入：期望字符串", 16],
  [fieldNames(300), "错".repeat(60), 8],
  [fieldNames(300), "x".repeat(5000), 8],
  [fieldNames(300), "错".repeat(5000), 3],
  [fieldNames(300), "🐦%".repeat(50), 6],
  [fieldNames(300).map((name) => name + "键".repeat(50)), "未知", 8],
];

export function testLargeErrors(startProxy: StartProxy): void {
  for (const protocol of ["gRPC", "Triple"] as const) {
    for (const backend of [undefined, "gRPC", "native", "Connect"] as const) {
      const origin = backend === undefined ? "" : ` that are forwarded from a ${backend} backend`;
      test(`errors of validators and crashed handlers${origin} pass the proxy [${protocol}]`, async (t) => {
        let port = await serveForms(t, backend ?? protocol);
        if (backend !== undefined) port = await serveGateway(t, protocol, connect(t, backend, port));
        const proxyPort = await startProxy(t, port);
        for (const [fields, message, least] of forms) {
          const error = await connect(t, protocol, proxyPort)(fields, message);
          assert.equal(error.code, "invalid_argument", error.message);
          assert.match(error.message, /^Request \$/);
          const reported = issuesOf(error).map(({ path }) => path[0]);
          assert.deepEqual(reported, fields.slice(0, Math.max(least, reported.length)));
        }
        assert.match((await connect(t, protocol, proxyPort)([], "")).message, /^The handler failed/);
      });
    }
  }
}
