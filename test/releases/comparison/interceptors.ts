import { type Interceptor, RpcError, service, string, u32, unary } from "pipit";
import { z } from "zod";
import { type Program, replyOrCode } from "./program.ts";
import { simulated } from "./simulation.ts";
import { overSockets } from "./sockets.ts";

const Order = z.object({ sku: z.string(), coupons: z.array(z.string()).default([]) });

/** Places an order twice with one idempotency key. The schema's refinement passes only before the first payment. */
function repeatedOrder(
  refinement: "none" | "sync" | "async",
  audit: (request: { message: unknown }) => unknown,
): Program {
  let counts = { payments: 0, refinements: 0, interceptions: 0 };
  const isInStock = (): boolean => {
    counts.refinements++;
    return counts.payments === 0;
  };
  const schemas = { none: Order, sync: Order.refine(isInStock), async: Order.refine(async () => isInStock()) };
  const Shop = service("compared.Shop", { order: unary(schemas[refinement], u32, { idempotency: "once" }) });
  return overSockets(Shop, (server) => {
    counts = { payments: 0, refinements: 0, interceptions: 0 };
    server.handle(Shop, { order: () => ++counts.payments }).use((request, next) => {
      counts.interceptions++;
      if (!request.streaming) audit(request);
      return next(request);
    });
    return async (shop) => {
      const order = () => replyOrCode(shop.order({ sku: "tea" }, { idempotencyKey: "order-1" }));
      const first = await order();
      counts.refinements = 0;
      const retry = await order();
      const { payments, refinements, interceptions } = counts;
      return { first, retry, payments, interceptions, "the retry is refined": refinements > 0 };
    };
  });
}

const Stock = service("compared.Stock", {
  find: unary(string, string, { idempotency: "safe" }),
  take: unary(string, string),
});

/** Programs about interceptors around calls that are repeated. */
export const interceptorPrograms: Readonly<Record<string, Program>> = {
  "once, with an audit that relies on a default": repeatedOrder(
    "none",
    ({ message }) => (message as z.infer<typeof Order>).coupons.length,
  ),
  "once, with a refinement": repeatedOrder("sync", ({ message }) => message),
  "once, with an async refinement": repeatedOrder("async", ({ message }) => message),
  "once, with an interceptor that ignores the message": repeatedOrder("sync", () => undefined),

  "interceptors with retries": simulated(async (simulation) => {
    const events: string[] = [];
    const logAs =
      (name: string): Interceptor =>
      async (request, next) => {
        events.push(`${name} starts`);
        return next(request).finally(() => events.push(`${name} ends`));
      };
    const server = await simulation.serve("stock", Stock, {
      find(item, { attempt }) {
        if (attempt < 3) throw new RpcError("unavailable", "Try again");
        return item;
      },
      take(item, { metadata }) {
        if (metadata.get("token") !== "fresh") throw new RpcError("unauthenticated", "The token has expired");
        return item;
      },
    });
    server.use(logAs("server"));
    const refreshToken: Interceptor = async (request, next) => {
      try {
        return await next(request);
      } catch {
        request.metadata.set("token", "fresh");
        return next(request);
      }
    };
    const stock = simulation
      .connect(["stock"])
      .use(logAs("outer"))
      .use(refreshToken)
      .use(logAs("inner"))
      .service(Stock);
    return {
      "retried by the client": [await stock.find("tea"), ...events.splice(0)],
      "retried by an interceptor": [await stock.take("tea"), ...events.splice(0)],
    };
  }),
};
