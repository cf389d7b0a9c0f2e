import { type Infer, serverStream, service, string, struct, u32, unary } from "pipit";

const Order = struct({ id: u32, user: string, item: string });
export type Order = Infer<typeof Order>;

export const Shop = service("test.Shop", {
  buy: unary(struct({ item: string }), Order, { idempotency: "once" }),
  /** The user's own orders. */
  watch: serverStream(struct({ after: u32 }), Order, { subscription: true }),
});

/** What a page has seen since it was opened. */
export interface PageState {
  readonly replies: Order[];
  readonly feed: Order[];
  /** Errors after which the page has given up. */
  readonly failures: string[];
  feedRestarts: number;
  /** The page stops ordering after this cart. */
  lastCart: number;
}
