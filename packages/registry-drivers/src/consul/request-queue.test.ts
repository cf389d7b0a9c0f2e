import assert from "node:assert/strict";
import { test } from "node:test";
import { RequestQueue } from "./request-queue.ts";

test("waiting requests fail with one that got no response, but not with one that was aborted", async () => {
  const queue = new RequestQueue(1);
  const outcomes = async (signal?: AbortSignal): Promise<string[]> => {
    const requests = [queue.run(() => Promise.reject(new Error("No answer")), signal), queue.run(async () => {})];
    return (await Promise.allSettled(requests)).map(({ status }) => status);
  };
  assert.deepEqual(await outcomes(), ["rejected", "rejected"]);
  assert.deepEqual(await outcomes(AbortSignal.abort()), ["rejected", "fulfilled"]);
});
