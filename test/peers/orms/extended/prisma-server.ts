/** A server like that of docs/exactly-once.md, whose handler writes through the manual's store for Prisma, in `store.ts`. */
export const prismaServer = `
  import { createServer } from "pipit";
  import { Shop } from "./contract.ts";
  import { store } from "./store.ts";

  const server = createServer({ replyStore: store }).handle(Shop, {
    async buy({ item }, context) {
      const order = await store.transactionOf(context).order.create({ data: { item } });
      return { id: order.id };
    },
  });
  console.log("port", (await server.listen()).port);`;

/** The `contract.ts` of {@link prismaServer}. */
export const shopContract = `
  import { service, string, struct, u32, unary } from "pipit";
  const buy = unary(struct({ item: string }), struct({ id: u32 }), { idempotency: "once" });
  export const Shop = service("example.Shop", { buy });`;
