import assert from "node:assert/strict";
import { test } from "node:test";
import { Queue } from "./queue.ts";

test("a queue behaves like an array, for every sequence of ten pushes and shifts", () => {
  for (let steps = 0; steps < 2 ** 10; steps++) {
    const [queue, array] = [new Queue<number>(), [] as number[]];
    for (let step = 0; step < 10; step++) {
      if ((steps >> step) & 1) assert.equal(queue.shift(), array.shift());
      else for (const each of [queue, array]) each.push(step);
      assert.equal(queue.length, array.length);
      assert.equal(queue.peek(), array[0]);
    }
  }
});
