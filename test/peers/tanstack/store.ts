import { serverStream, service, string, struct, u32 } from "pipit";

/** The streams that the manual's components read. */
export const Store = service("test.Store", {
  watchPrice: serverStream(struct({ sku: string }), struct({ cents: u32 }), {
    subscription: true,
    errors: { discontinued: struct({ successor: string }) },
  }),
  watchOrders: serverStream(struct({ after: u32 }), struct({ id: u32 }), { subscription: true }),
  answer: serverStream(struct({ question: string }), string),
});
