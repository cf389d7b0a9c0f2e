// What users of Triple meet beyond plain calls: nulls, futures, exceptions, attachments, timeouts, versions and groups, both ways.
import { host } from "./own-network.ts"; // before everything else
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { dubbo } from "@pipit/dubbo";
import {
  createClient,
  createServer,
  i32,
  int,
  type Metadata,
  nullable,
  RpcError,
  service,
  string,
  struct,
  tuple,
  unary,
} from "pipit";
import { JavaPeer } from "./java-peer.ts";
import { User } from "./user-service.ts";

const timeout = 120_000;
/** Of each call: a busy machine is no reason to fail. */
const timeoutMs = 60_000;
/** Its consumer packs all requests. */
const java = new JavaPeer({ program: "triple.TriplePeer", env: { DUBBO_RPC_TRI_COMPRESSOR: "gzip" } });
after(() => java.stop());

/** `org.acme.triple.EdgeService` in Java, whose method `missing` is not here. */
const Edges = service("org.acme.triple.EdgeService", {
  join: unary(tuple([nullable(string), nullable(i32)]), string),
  nobody: unary(struct({}), nullable(User)),
  later: unary(string, string, { compress: true }),
  fail: unary(string, string),
  failLater: unary(string, string),
  timeout: unary(struct({}), int),
  attachments: unary(string, string),
});

function describe(metadata: Metadata, beginning: string): string {
  const found = [...metadata].filter(([name]) => name.startsWith(beginning));
  return `{${found.map(([name, value]) => `${name}=${typeof value === "string" ? value : value.length}`).join(", ")}}`;
}

test("a consumer in Java meets the edges of a Pipit server", { timeout }, async () => {
  const fail = (): never => {
    throw new RpcError("failed_precondition", "Cannot save", { cause: new Error("No name") });
  };
  const server = createServer({ onError: () => undefined }).handle(Edges, {
    join: ([text, number]) => `${text} ${number}`,
    nobody: () => null,
    later: async (text) => `later ${text}`,
    fail,
    failLater: async () => fail(),
    timeout: (_request, { remainingMs }) => Math.round(remainingMs()),
    attachments(beginning, { metadata, replyMetadata, trailers }) {
      replyMetadata.set("served-by", "pipit");
      trailers.set("seal-bin", Uint8Array.of(1, 2));
      return describe(metadata, beginning);
    },
  });
  const { port } = await server.listen({ transport: dubbo({ version: "2.0.0", group: "eu" }) });
  const answers = await java.ask(`edges tri://${host}:${port}`);
  assert.deepEqual(
    // What Java says of errors is longer.
    answers.map((line) => line.replace(/(?<=RpcException ).*StatusRpcException: /, "")),
    [
      "nulls: null null, null",
      "later: later text",
      "long text: true",
      "error: RpcException FAILED_PRECONDITION : Cannot save",
      "error later: StatusRpcException FAILED_PRECONDITION : Cannot save",
      "timeout: true",
      "attachments: {x-tenant=acme, x-seal-bin=3} pipit 2",
      "missing: RpcException UNIMPLEMENTED : No method /org.acme.triple.EdgeService/missing here",
      "other version: RpcException UNIMPLEMENTED : This server has version 2.0.0 of org.acme.triple.EdgeService, and the call asks for version 3.0.0. See dubbo({ version })",
      "other group: RpcException UNIMPLEMENTED : This server has group eu of org.acme.triple.EdgeService, and the call asks for group us. See dubbo({ group })",
    ],
  );
  await server.close();
});

test("a Pipit client meets the edges of a provider in Java", { timeout }, async () => {
  await java.ask("provide 50071");
  const failure = async (call: Promise<unknown>): Promise<RpcError> => {
    const error = await call.then(
      (value) => assert.fail(`Expected an error, got ${String(value)}`),
      (thrown: unknown) => thrown,
    );
    assert.ok(error instanceof RpcError, String(error));
    return error;
  };
  const types = ["java.lang.String"];
  const overloads = { join: [...types, "java.lang.Integer"], later: types, fail: types, failLater: types };
  for (const options of [{}, { overloads }]) {
    const transport = dubbo({ version: "2.0.0", group: "eu", ...options });
    const client = createClient({ target: `${host}:50071`, transport, defaults: { timeoutMs } });
    const edges = client.service(Edges);
    assert.equal(await edges.join([null, null]), "null null");
    assert.equal(await edges.nobody({}), null);
    assert.equal(await edges.later("text"), "later text");
    const long = "long text ".repeat(1000);
    assert.equal(await edges.later(long), `later ${long}`);
    for (const fail of [edges.fail, edges.failLater]) {
      const error = await failure(fail("cause"));
      assert.match(error.message, /^java.lang.IllegalStateException: Cannot save/);
      // A generic call gets the exception as text.
      const cause = "overloads" in options ? "java.lang.IllegalArgumentException: No name" : undefined;
      assert.equal((error.cause as Error | undefined)?.message, cause);
      assert.match((await failure(fail("undeclared"))).message, /^java.lang.ClassNotFoundException: org.acme.Plugin/);
    }
    let trailers: Metadata | undefined;
    const metadata = { "x-tenant": "acme", "x-seal-bin": Uint8Array.of(1, 2, 3) };
    const onEnd = (end: { trailers?: Metadata | undefined }): void => void (trailers = end.trailers);
    assert.equal(await edges.attachments("x-", { metadata, onEnd }), "{x-seal=3, x-tenant=acme}");
    assert.deepEqual(Object.fromEntries(trailers ?? []), { "seal-bin": Uint8Array.of(1, 2), "served-by": "java" });
    await client.close();
  }
  const client = createClient({ target: `${host}:50071`, transport: dubbo(), defaults: { timeoutMs } });
  // Java closes connections on which many streams are reset.
  const errors = await Promise.all(Array.from({ length: 300 }, () => failure(client.service(Edges).fail("cause"))));
  for (const { message } of errors) assert.match(message, /Cannot save/);
  const absent = { absent: unary(string, string) };
  for (const name of [Edges.name, "org.acme.Unknown"]) {
    assert.equal((await failure(client.service(service(name, absent)).absent(""))).code, "unimplemented");
  }
  await client.close();
});
