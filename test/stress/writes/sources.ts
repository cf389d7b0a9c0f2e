import { Readable } from "node:stream";
import { channel } from "pipit";
import type { Environment, Item } from "./environment.ts";
import type { Write } from "./scenario.ts";

export type Items = Iterable<Item> | AsyncIterable<Item>;

/** The items of an upload. Only an array and an iterable can be read twice. */
export function sourceOf({ source, itemCount }: Write, environment: Environment): Items {
  const items = Array.from({ length: itemCount }, (_, value) => ({ value }));
  async function* slowly(): AsyncGenerator<Item> {
    for (const item of items) {
      await environment.sleep(2);
      yield item;
    }
  }
  switch (source) {
    case "array":
      return items;
    case "iterable":
      return { [Symbol.asyncIterator]: slowly };
    case "generator":
      return (function* () {
        yield* items;
      })();
    case "async generator":
      return slowly();
    case "iterator":
      // It has no `return`, so a second reader would get the rest.
      return items.values();
    case "Node stream":
      return Readable.from(slowly());
    case "web stream":
      return new ReadableStream<Item>({
        start(controller) {
          for (const item of items) controller.enqueue(item);
          controller.close();
        },
      });
    case "channel": {
      const queue = channel<Item>({ capacity: itemCount });
      void Promise.all(items.map((item) => queue.send(item))).then(() => queue.close());
      return queue;
    }
    default:
      return source satisfies never;
  }
}
