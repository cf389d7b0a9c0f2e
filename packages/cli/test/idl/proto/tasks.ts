import { bidi, service, unary } from "pipit";
import * as z from "zod";

export const Update = z.object({
  task_id: z.int64().optional(),
  title: z.string().nullish(),
  dueAt: z.date().nullish(),
  tags: z.array(z.string()).optional(),
  cost: z.number().optional(),
});

const Owner = z.discriminatedUnion("type", [
  z.object({ type: z.literal("guest") }),
  z.object({ type: z.literal("member"), email: z.string() }),
]);

export const Tasks = service("app.Tasks", {
  update: unary(Update, Update),
  count: unary(z.void(), z.int().nullable()),
  remove: unary(z.array(z.string()), z.void(), { errors: { missing: z.array(z.string()), locked: z.void() } }),
  owner: unary(z.void(), Owner),
  echo: bidi(z.string().nullish(), z.string().nullish()),
});
