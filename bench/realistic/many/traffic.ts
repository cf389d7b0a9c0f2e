/** The encoded messages of the 300 methods, and the order in which clients call them. */
import protobuf from "protobufjs";
import { exchangesOf, methods, pageCount, seededRandom } from "./methods.ts";
import { protoSource } from "./sources.ts";

/** How calls are distributed. With `zipf`, the nth method gets 1/n of the first one's calls. */
export type Mix = "zipf" | "uniform";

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
    };
  }),
);

/** The calls of each mix, as indexes of {@link exchanges}. Clients repeat them. */
export const orders: Readonly<Record<Mix, readonly number[]>> = {
  zipf: randomOrder((id) => 1 / (id + 1)),
  // In turns, so that V8 optimizes all types at the same moment. A random order spreads that work, and hides the peak.
  uniform: Array.from({ length: pageCount }, (_, page) => methods.map(({ id }) => id * pageCount + page)).flat(),
};

function randomOrder(weightOf: (id: number) => number): number[] {
  const random = seededRandom(0);
  let total = 0;
  const limits = methods.map(({ id }) => (total += Math.round(1e6 * weightOf(id))));
  return Array.from({ length: 60_000 }, () => {
    const point = random(total);
    return limits.findIndex((limit) => point < limit) * pageCount + random(pageCount);
  });
}
