// Streams on which nothing is said for more than a minute, with the defaults of both ends: gRPC's servers close
// connections that ping often, and each end must still notice when the other has vanished. The file's name puts it
// first, so that other tests run while it waits.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { createClient, type PipitClient } from "@pipit/client";
import { grpc } from "@pipit/grpc";
import type { Server } from "@pipit/server";
import { Greeter, greeterServer, protoFile } from "./greeter.ts";
import { interopProto, interopServer, TestService } from "./interop.ts";
import { startPeer } from "./peer-process.ts";
import { pythonPeer } from "./python-server.ts";

const silentSeconds = 65;

interface Peer {
  readonly command: readonly [program: string, ...args: string[]];
  readonly proto: URL;
  readonly serve: () => Server;
  /** Sends a request before the silence and one after it, and returns what came back. */
  readonly call: (client: PipitClient) => Promise<string[]>;
  readonly replies: readonly string[];
}

const greeter = { proto: protoFile, serve: greeterServer, call: chat, replies: ["BEFORE", "AFTER"] };
const peers: Readonly<Record<string, Peer>> = {
  grpcio: { command: pythonPeer, ...greeter },
  "grpc-java": { command: ["java", "-cp", process.env["GRPC_JAVA"] as string, "Peer"], ...greeter },
  "grpc-go": {
    command: [process.env["GRPC_GO"] as string],
    proto: interopProto,
    serve: interopServer,
    call: pingPong,
    replies: ["1", "2"],
  },
};

async function chat(client: PipitClient): Promise<string[]> {
  const texts: string[] = [];
  const requests = withSilence({ name: "before" }, { name: "after" });
  for await (const { message } of client.service(Greeter).chat(requests)) texts.push(message);
  return texts;
}

async function pingPong(client: PipitClient): Promise<string[]> {
  const sizes: string[] = [];
  const ask = (size: number) => ({ responseParameters: [{ size, intervalUs: 0 }] });
  const replies = client.service(TestService).fullDuplexCall(withSilence(ask(1), ask(2)));
  for await (const { payload } of replies) sizes.push(String(payload.body.length));
  return sizes;
}

async function* withSilence<T>(before: T, after: T): AsyncGenerator<T> {
  yield before;
  await sleep(silentSeconds * 1000);
  yield after;
}

describe("a stream that is silent for more than a minute goes on", { concurrency: true }, () => {
  for (const [name, { command, proto, serve, call, replies }] of Object.entries(peers)) {
    const [program, ...args] = command;

    test(`Pipit calls ${name}`, async () => {
      using server = await startPeer(program, [...args, "server"]);
      await using client = createClient({ target: server.address, transport: grpc({ proto }) });
      assert.deepEqual(await call(client), replies);
    });

    test(`${name} calls Pipit`, async () => {
      await using server = serve();
      const { port } = await server.listen({ transport: grpc({ proto }) });
      const silent = [...args, "silent", `127.0.0.1:${port}`, `${silentSeconds}`];
      const { stdout } = await promisify(execFile)(program, silent);
      assert.deepEqual(stdout.trim().split(/\s+/), replies);
    });
  }

  test("Pipit waits for grpcio's only reply", async () => {
    const [program, ...args] = pythonPeer;
    using server = await startPeer(program, [...args, "server"]);
    await using client = createClient({ target: server.address, transport: grpc({ proto: protoFile }) });
    await client.service(Greeter).sleep({ value: silentSeconds * 1000 }, { timeoutMs: 120_000 });
  });
});
