import assert from "node:assert/strict";
import { test } from "node:test";
import { MountedCalls } from "./mounted-calls.ts";

test("a shutdown destroys exactly the open requests, whichever ended before", () => {
  const ids = [0, 1, 2, 3];
  for (const ended of ids.flatMap((first) => ids.map((second) => [first, second]))) {
    const calls = new MountedCalls();
    const destroyed = new Set<number>();
    const ends = ids.map((id) => {
      const end = (): void => calls.onExchangeEnd(exchange);
      const exchange = {
        openIndex: -1,
        isPausable: false,
        fields: [],
        destroy: (): void => (destroyed.add(id), end()),
      };
      calls.onExchangeStart(exchange);
      return end;
    });
    for (const id of ended) ends[id]?.();
    calls.destroy();
    assert.deepEqual(destroyed, new Set(ids.filter((id) => !ended.includes(id))));
  }
});
