import { memoryReplyStore, service, unary } from "pipit";
import { createTransport } from "pipit/testing";
import { z } from "zod";
import { type Program, replyOrCode } from "./program.ts";
import { simulatedOver } from "./simulation.ts";

const outdatedReply = simulatedOver(createTransport, async (simulation) => {
  const replyStore = memoryReplyStore();
  let purchases = 0;
  async function deployAndBuy(host: string, Label: z.ZodType): Promise<unknown> {
    const Labels = service("compared.Labels", { buy: unary(z.string(), Label, { idempotency: "once" }) });
    await simulation.serve(host, Labels, { buy: () => ({ id: ++purchases }) }, { replyStore });
    const labels = simulation.connect([host]).service(Labels);
    return replyOrCode(labels.buy("parcel", { idempotencyKey: "the-key-of-the-first-purchase" }));
  }
  const first = await deployAndBuy("old", z.object({ id: z.number() }));
  const retry = await deployAndBuy("new", z.object({ id: z.number(), carrier: z.string() }));
  return { first, retry, purchases };
});

/** Programs about the stored replies of `once` methods. */
export const replayPrograms: Readonly<Record<string, Program>> = {
  "a retry after its reply's schema has changed": { native: outdatedReply },
};
