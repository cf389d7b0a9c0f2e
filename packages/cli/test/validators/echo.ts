/** Runs commands against a server whose method has a given validator. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { TestContext } from "node:test";
import type { MessageSource } from "@pipit/core";
import { createClient, createServer, Reflection, service, string, unary } from "pipit";
import { httpHandler } from "pipit/http";
import { pipit } from "../pipit.ts";

export const epoch = new Date(0);

/** A server with the method `Echo/take`, over the native protocol and mounted under `/api/rpc`. */
export interface Echo {
  readonly addresses: readonly [native: string, mounted: string];
  /** The requests that the handler got. */
  readonly received: unknown[];
}

export async function serveEcho(t: TestContext, request: unknown, response: unknown = string): Promise<Echo> {
  const contract = service("test.Echo", { take: unary(request as MessageSource, response as typeof string) });
  const received: unknown[] = [];
  const server = createServer({
    reflection: true,
    strict: { except: ["authentication"] },
    onError: () => undefined,
  }).handle(contract, {
    take: (value) => String(received.push(value)),
  });
  const handler = httpHandler(server, { basePath: "/api/rpc", services: [contract, Reflection] });
  const host = createHttpServer(handler.node).listen(0, "127.0.0.1");
  await once(host, "listening");
  t.after(async () => {
    await server.close();
    host.close().closeAllConnections();
  });
  const native = `127.0.0.1:${(await server.listen()).port}`;
  return { addresses: [native, `http://127.0.0.1:${(host.address() as AddressInfo).port}/api/rpc`], received };
}

/** Runs a command that must succeed without a warning, and returns its output. */
export async function outputOf(...args: readonly string[]): Promise<string> {
  const { code, out, errors } = await pipit([...args, "--timeout-ms", "60000"]);
  assert.deepEqual({ code, errors }, { code: 0, errors: "" });
  return out;
}

/** Asserts what the handler gets from a message at each address. By default, the message is what `template` prints. */
export async function assertReceives(t: TestContext, request: unknown, expected: unknown, json?: unknown) {
  const { addresses, received } = await serveEcho(t, request);
  for (const address of addresses) {
    const message = json === undefined ? await outputOf("template", address, "Echo/take") : JSON.stringify(json);
    await outputOf("call", address, "Echo/take", message);
  }
  assert.deepEqual(received, [expected, expected]);
}

/** The reply of reflection, as JSON text. */
export async function reflectionOf({ addresses: [target] }: Echo, jsonSchemas = true): Promise<string> {
  await using client = createClient({ target });
  return JSON.stringify(
    await client.service(Reflection).list(jsonSchemas ? { jsonSchemas } : {}, { timeoutMs: 60_000 }),
  );
}

/** The schema of the request in the document that `openapi` prints. */
export function requestSchemaIn(document: string): { readonly properties: Readonly<Record<string, unknown>> } {
  type Operation = { requestBody: { content: Record<string, { schema: ReturnType<typeof requestSchemaIn> }> } };
  const { paths } = JSON.parse(document) as { paths: Record<string, { post: Operation }> };
  const schema = paths["/test.Echo/take"]?.post.requestBody.content["application/json"]?.schema;
  assert.ok(schema !== undefined);
  return schema;
}

/** The last of `count` models, each of which embeds the three before it. With inlined schemas, it grows exponentially. */
export function relatedModels<Model>(count: number, modelOf: (relations: Record<string, Model>) => Model): Model {
  const models: Model[] = [];
  while (models.length < count) {
    const relations = models.slice(-3).map((model, index) => [`relation${index}`, model] as const);
    models.push(modelOf(Object.fromEntries(relations)));
  }
  return models.at(-1) as Model;
}
