// The servers of trpc-page.ts and orpc-page.ts, which import only their types.
import { os, type RouterClient, type } from "@orpc/server";
import { initTRPC } from "@trpc/server";
import superjson from "superjson";
import * as z from "zod";

const post = (id: number) => ({ id, title: "Hi", createdAt: new Date(0) });
const t = initTRPC.create({ transformer: superjson });
const byId = t.procedure.input(z.object({ id: z.int() }));

const trpcRouter = t.router({
  get: byId.query(({ input }) => post(input.id)),
  watch: byId.subscription(async function* ({ input }) {
    yield post(input.id);
  }),
});
export type TrpcRouter = typeof trpcRouter;

const orpcById = os.input(type<{ id: number }>());
const orpcRouter = {
  get: orpcById.handler(({ input }) => post(input.id)),
  watch: orpcById.handler(async function* ({ input }) {
    yield post(input.id);
  }),
};
export type OrpcClient = RouterClient<typeof orpcRouter>;
