// `vectors/datagrams.json` holds exchanges in the format of `docs/spec/udp-datagrams.md`. Pipit must produce them byte for byte, and an
// independent reader, written from that page, must find the listed fields in them.
import assert from "node:assert/strict";
import { createDecipheriv, createHash, hkdfSync } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fingerprintOf, string, struct } from "@pipit/codec";
import { keyOf, keyring, Request, request, scene, serverAddress } from "./support/scene.ts";

const vectors = JSON.parse(readFileSync(new URL("../vectors/datagrams.json", import.meta.url), "utf8")) as {
  readonly key: string;
  readonly fingerprint: { readonly text: string; readonly hex: string };
  readonly plain: readonly object[];
  readonly encrypted: readonly object[];
};
const sha256 = (...parts: (string | Uint8Array)[]): Buffer =>
  parts.reduce((hash, part) => hash.update(part), createHash("sha256")).digest();

function decrypt(bytes: Buffer, from: string): Buffer {
  const key = Buffer.from(vectors.key, "hex");
  assert.deepEqual(bytes.subarray(17, 21), sha256("pipit udp key id 1", key).subarray(0, 4));
  const derived = Buffer.from(hkdfSync("sha256", key, bytes.subarray(1, 17), "pipit udp sender 1", 32));
  const nonce = Buffer.alloc(12);
  nonce.writeUIntBE(bytes.readUIntLE(21, 6), 6, 6);
  const decipher = createDecipheriv("aes-256-gcm", derived, nonce).setAuthTag(bytes.subarray(-16));
  decipher.setAAD(Buffer.of(0xb2, from === "client" ? 0 : 1));
  return Buffer.concat([decipher.update(bytes.subarray(27, -16)), decipher.final()]);
}

function describe(sent: Buffer, from: string): object {
  const bytes = sent[0] === 0xb2 ? decrypt(sent, from) : sent;
  const hex = (start: number, end?: number): string => bytes.toString("hex", start, end);
  const type = bytes.readUInt8(9);
  const header = {
    session: hex(1, 9),
    type,
    slot: bytes.readUInt16LE(10),
    sequence: bytes.readUIntLE(12, 6),
    token: hex(18, 26),
  };
  const body =
    type <= 2
      ? {
          sentAt: bytes.readUIntLE(26, 6),
          timeout: bytes.readUInt32LE(32),
          fingerprint: bytes.readBigUInt64LE(36).toString(16),
          rest: hex(44),
        }
      : type === 10
        ? { rejectedToken: hex(26, 34), memory: bytes.readUInt32LE(34) }
        : { rest: hex(26) };
  return { from, bytes: sent.toString("hex"), ...header, ...body };
}

/** Fixed "random" bytes, so that the vectors do not depend on how many a client or server draws. */
const countingFrom = (first: number) => ({
  u32: () => 0,
  bytes: (count: number) => Uint8Array.from({ length: count }, (_, i) => first + i),
});

async function exchange(isEncrypted: boolean): Promise<object[]> {
  const keys = isEncrypted ? keyring(1) : undefined;
  const { serve, connect, run, failure, sockets, clock } = scene(1, { maxLatencyMs: 1 }, { keyring: keys });
  await serve({ random: countingFrom(0x80) });
  const { client, write, report } = connect({ random: countingFrom(0x10) });
  await run(write(request("hello")));
  if (!isEncrypted) {
    await failure(write(request("full"), { metadata: { a: "b" }, tag: "blue" }));
    await run(report(request("21 °C")));
    const controller = new AbortController();
    clock.after(300, () => controller.abort());
    await failure(write(request("slow", 0, 1000), { signal: controller.signal }));
    await run(client.close());
  }
  return sockets.sent.map(({ bytes, from }) =>
    describe(Buffer.from(bytes), from.port === serverAddress.port ? "server" : "client"),
  );
}

test("datagrams equal the test vectors", async () => {
  assert.equal(vectors.key, Buffer.from(keyOf(1)).toString("hex"));
  assert.deepEqual(await exchange(false), vectors.plain);
  assert.deepEqual(await exchange(true), vectors.encrypted);
});

test("a method's fingerprint is the hash of its names, kind and schemas", () => {
  const hashes = [fingerprintOf(Request), fingerprintOf(string), [["full", fingerprintOf(struct({ text: string }))]]];
  assert.equal(JSON.stringify(["test.Meter", "write", "unary", ...hashes]), vectors.fingerprint.text);
  assert.equal(sha256(vectors.fingerprint.text).toString("hex", 0, 8), vectors.fingerprint.hex);
  assert.equal((vectors.plain[0] as { fingerprint: string }).fingerprint, vectors.fingerprint.hex);
});
