// Random WebSocket frames, cut at random places. Valid input yields exactly its payload. Mutated input never throws, and
// has the same outcome however it is cut.
import assert from "node:assert/strict";
import type { Random } from "@pipit/core";
import { clientFrame, scriptedServer } from "../test/websocket/frames.ts";

const sizes = [0, 1, 3, 125, 126, 127, 131, 1000, 65_535, 65_536];

/** Runs one valid and one mutated connection. Throws if an invariant is broken. */
export function round(random: Random): void {
  const below = (limit: number): number => random.u32() % limit;
  const frames: Buffer[] = [];
  const payloads: Uint8Array[] = [];
  let lastPing: Uint8Array | undefined;
  for (let messages = 1 + below(4); messages > 0; messages--) {
    const fragments = 1 + below(3);
    for (let i = 0; i < fragments; i++) {
      const payload = random.bytes(sizes[below(below(20) === 0 ? sizes.length : sizes.length - 2)] as number);
      payloads.push(payload);
      frames.push(clientFrame((i === fragments - 1 ? 0x80 : 0) | (i === 0 ? 2 : 0), payload, random.bytes(4)));
      if (below(4) === 0) frames.push(clientFrame(0x89, (lastPing = random.bytes(below(126))), random.bytes(4)));
      if (below(8) === 0) frames.push(clientFrame(0x8a, random.bytes(below(126)), random.bytes(4)));
    }
  }
  const play = (cut: () => number) => {
    const bytes = Buffer.concat(frames);
    const server = scriptedServer();
    for (let at = 0; at < bytes.length;) server.stream.onData(bytes.subarray(at, (at += cut())));
    const last = (type: number) => server.sent().findLast(({ opcode }) => opcode === type)?.payload;
    return { data: server.received(), events: server.events, pong: last(10), close: last(8) };
  };
  const randomCut = (): number => 1 + below(below(2) === 0 ? 8 : 3000);
  const pong = lastPing && Buffer.from(lastPing);
  assert.deepEqual(play(randomCut), { data: Buffer.concat(payloads), events: [], pong, close: undefined });

  const victim = frames[below(frames.length)] as Buffer;
  victim[below(4)] = below(256);
  assert.deepEqual(
    play(randomCut),
    play(() => Number.POSITIVE_INFINITY),
  );
}
