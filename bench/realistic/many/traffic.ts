/** The encoded messages of the 300 methods, and the order in which clients call them. */
import protobuf from "protobufjs";
import { exchangesOf, methods, pageCount, seededRandom } from "./methods.ts";
import { protoSource } from "./sources.ts";

/** How calls are distributed. With `zipf`, the nth method gets 1/n of the first one's calls. */
export type Mix = "zipf" | "uniform" | "one";

const types = protobuf.parse(protoSource).root;

/** All requests and their replies, by method and then by page. The messages are Protobuf in base64. */
export const exchanges = methods.flatMap((method) =>
  exchangesOf(method, "numbers").map((exchange) => {
    const encode = (type: string, value: object): Buffer =>
      Buffer.from(types.lookupType(`${type}${method.id}`).encode(value).finish());
    const [request, reply] = [encode("Request", exchange.request), encode("Reply", exchange.reply)];
    return {
      path: `/bench.Many/Get${method.id}`,
      request: request.toString("base64"),
      reply: reply.toString("base64"),
      size: { requestBytes: request.length, replyBytes: reply.length, values: countValues(exchange) },
    };
  }),
);

type Size = (typeof exchanges)[number]["size"];

const zipf = randomOrder((id) => 1 / (id + 1));

/** The calls of each mix, as indexes of {@link exchanges}. Clients repeat them. */
export const orders: Readonly<Record<Mix, readonly number[]>> = {
  zipf,
  // In turns, so that V8 optimizes all types at the same moment. A random order spreads that work, and hides the peak.
  uniform: Array.from({ length: pageCount }, (_, page) => methods.map(({ id }) => id * pageCount + page)).flat(),
  one: closestMethod(meanSize(zipf)),
};

/** States the mean size of the calls of a mix. */
export function describeSize(mix: Mix): string {
  const { requestBytes, replyBytes, values } = meanSize(orders[mix]);
  return `${requestBytes.toFixed(0)} + ${replyBytes.toFixed(0)} bytes with ${values.toFixed(0)} values`;
}

function countValues(value: unknown): number {
  if (typeof value !== "object" || value === null) return 1;
  return Object.values(value).reduce((sum: number, item) => sum + countValues(item), 0);
}

function randomOrder(weightOf: (id: number) => number): number[] {
  const random = seededRandom(0);
  let total = 0;
  const limits = methods.map(({ id }) => (total += Math.round(1e6 * weightOf(id))));
  return Array.from({ length: 60_000 }, () => {
    const point = random(total);
    return limits.findIndex((limit) => point < limit) * pageCount + random(pageCount);
  });
}

function meanSize(order: readonly number[]): Size {
  const mean = (key: keyof Size): number =>
    order.reduce((sum, i) => sum + (exchanges[i]?.size[key] as number), 0) / order.length;
  return { requestBytes: mean("requestBytes"), replyBytes: mean("replyBytes"), values: mean("values") };
}

/** Returns the calls of the method whose largest relative difference from `target` is the smallest. */
function closestMethod(target: Size): number[] {
  const distance = (order: readonly number[]): number =>
    Math.max(...Object.entries(meanSize(order)).map(([key, mean]) => Math.abs(mean / target[key as keyof Size] - 1)));
  return methods
    .map(({ id }) => Array.from({ length: pageCount }, (_, page) => id * pageCount + page))
    .reduce((a, b) => (distance(b) < distance(a) ? b : a));
}
