import assert from "node:assert/strict";
import { seededRandom } from "@pipit/simulation";

const noise = seededRandom(1).bytes(510_000);

/** Returns the bytes of the message with this id (below 10,000). Half are random, so gzip halves the size at best. */
export function payload(id: number, sizeBytes: number): Uint8Array {
  const data = Buffer.alloc(sizeBytes, 1 + (id % 250));
  data.set(noise.subarray(id, id + (sizeBytes >> 1)), sizeBytes >> 2);
  return data;
}

/** Asserts that `data` is the {@link payload} with this id. Unlike `deepEqual`, does not print megabytes. */
export function assertPayload(data: Uint8Array, id: number, sizeBytes: number): void {
  assert.ok(Buffer.compare(data, payload(id, sizeBytes)) === 0, `message ${id} has other bytes than were sent`);
}
