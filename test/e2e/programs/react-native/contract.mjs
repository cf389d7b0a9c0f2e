import { serverStream, service, unary } from "pipit";
import * as z from "zod";

const Note = z.object({ text: z.string().min(1), at: z.date(), views: z.bigint() });
const Upload = z.object({ caption: z.string(), photo: z.file() });

export const Album = service("test.Album", {
  echo: unary(Note, Note),
  whoAmI: unary(z.void(), z.string()),
  hang: unary(z.void(), z.void()),
  order: unary(z.void(), z.number(), { idempotency: "once" }),
  upload: unary(Upload, z.void()),
  scan: serverStream(Upload, z.number()),
  count: serverStream(z.number(), z.number()),
});
