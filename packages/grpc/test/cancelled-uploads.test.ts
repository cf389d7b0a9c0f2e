// To cancel an upload, grpc-js sends END_STREAM and then RST_STREAM. The handler must not take that for a complete upload.
import assert from "node:assert/strict";
import test from "node:test";
import { u32 } from "@pipit/codec";
import { clientStream, type RpcError, service } from "@pipit/core";
import { ErrorCode, Flag, FrameType } from "../src/http2/frames.ts";
import { grpcWorld } from "./support/grpc-world.ts";
import { frame, number32 } from "./support/raw-http2.ts";

const Files = service("files.Files", { put: clientStream(u32, u32) });
const fields = {
  ":method": "POST",
  ":scheme": "http",
  ":path": "/files.Files/put",
  "content-type": "application/grpc",
};

const endOf = (id: number): Buffer => frame(FrameType.data, Flag.endStream, id, Buffer.alloc(0));
const resetOf = (id: number): Buffer => frame(FrameType.rstStream, 0, id, number32(ErrorCode.cancel));

/** Opens uploads whose handlers wait for their first item. */
async function uploading(ids: readonly number[]) {
  const { clock, serve, stranger } = grpcWorld();
  const ends: string[] = [];
  async function put(parts: AsyncIterable<number>): Promise<number> {
    try {
      for await (const _ of parts);
      return ends.push("complete");
    } catch (error) {
      return ends.push((error as RpcError).code);
    }
  }
  const client = await stranger(await serve((server) => server.handle(Files, { put })));
  async function send(...frames: readonly Uint8Array[]): Promise<void> {
    client.send(...frames);
    await clock.advance(50);
  }
  await send(...ids.map((id) => client.request(id, 0, Object.entries(fields).flat())));
  const pings = () => client.frames().filter(({ type }) => type === FrameType.ping);
  return { ends, send, pings, pong: () => client.pong() };
}

test("an upload whose end and reset arrive together is cancelled", async () => {
  const { ends, send } = await uploading([1]);
  await send(endOf(1), resetOf(1));
  assert.deepEqual(ends, ["cancelled"]);
});

test("an upload whose reset arrives behind the answer to the ping is cancelled", async () => {
  const { ends, send, pong } = await uploading([1]);
  await send(endOf(1));
  await send(pong(), resetOf(1));
  assert.deepEqual(ends, ["cancelled"]);
});

test("uploads complete with the answer to a ping that followed their end, and one ping is in flight", async () => {
  const later = Array.from({ length: 99 }, (_, index) => 2 * index + 3);
  const { ends, send, pings, pong } = await uploading([1, ...later]);
  await send(endOf(1));
  await send(...later.map(endOf));
  assert.deepEqual([ends.length, pings().length], [0, 1]);
  await send(pong());
  assert.deepEqual([ends, pings().length], [["complete"], 2]);
  await send(pong());
  assert.deepEqual([ends.length, new Set(ends), pings().length], [100, new Set(["complete"]), 2]);
});

test("the answer to another ping completes no upload", async () => {
  const { ends, send } = await uploading([1]);
  await send(endOf(1));
  await send(frame(FrameType.ping, Flag.ack, 0, Buffer.from("keepal00")));
  assert.deepEqual(ends, []);
});
