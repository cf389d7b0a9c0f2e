// Changes real datagrams at random, and delivers them to both ends. Nothing may throw, a stranger gets at most three
// times what it sent, every call settles, and the server keeps working.
import assert from "node:assert/strict";
import type { Random } from "@pipit/core";
import { keyring, request, scene, serverAddress } from "../test/support/scene.ts";
import type { Datagram } from "../test/support/simulated-sockets.ts";

/** Runs one client and server with damaged datagrams. Throws if an invariant is broken. */
export async function round(random: Random): Promise<void> {
  const keys = random.u32() % 4 === 0 ? keyring(1) : undefined;
  const { serve, connect, run, sockets, clock } = scene(random.u32() % 1_000_000, {}, { keyring: keys });
  const server = await serve();
  const { client, read, write, report } = connect();
  const stranger = { address: "10.0.0.3", port: 1 };
  let credit = 0;
  let budget = 400;
  sockets.filter = (datagram) => {
    if (datagram.to.address === stranger.address) {
      assert.ok((credit -= datagram.bytes.length) >= 0, "amplification");
      return false;
    }
    for (let i = 0; i < 8 && budget-- > 0; i++) {
      const other = sockets.sent[random.u32() % sockets.sent.length] as Datagram;
      const bytes = mutate(random, datagram.bytes, other.bytes);
      // A stranger cannot know the tokens of its address, since it reads no answers.
      const isStranger = i === 0;
      if (isStranger) credit += 3 * bytes.length;
      const route = isStranger ? { from: stranger, to: serverAddress } : datagram;
      clock.after(random.u32() % 4, () => sockets.deliver({ ...route, bytes }));
    }
    return true;
  };
  const options = { metadata: { name: "value" }, tag: "blue", timeoutMs: 2000 };
  const calls = [read, write, report].flatMap((call) => [
    call(request("a", random.u32() % 1300, random.u32() % 300), {
      ...options,
      // Only a method that may repeat takes a key.
      idempotencyKey: call === read ? "key" : undefined,
    }),
    call(request("full")),
  ]);
  await run(Promise.allSettled(calls));
  sockets.filter = () => true;
  await run(client.close({ graceMs: 0 }));
  assert.equal(await run(connect().write(request("still"))), "still");
  await run(server.close({ graceMs: 0 }));
}

function mutate(random: Random, original: Uint8Array, other: Uint8Array): Uint8Array {
  const at = random.u32() % original.length;
  const bytes = new Uint8Array(original);
  switch (random.u32() % 5) {
    case 0:
      return bytes.subarray(0, at);
    case 1:
      return Uint8Array.of(...bytes.subarray(0, at), ...other.subarray(at));
    case 2:
      return Uint8Array.of(...bytes.subarray(0, at), ...random.bytes(random.u32() % 40));
    case 3:
      bytes[at] = [0, 1, 0x7f, 0x80, 0xff][random.u32() % 5] as number;
      break;
    default:
      bytes[at] = (bytes[at] as number) ^ (1 << (random.u32() % 8));
  }
  // A new sequence number gets the damaged body past the duplicate filter.
  if (random.u32() % 2 === 0 && bytes.length > 13) bytes[13] = random.u32();
  return bytes;
}
