// A contract with rules after `.pipe()`, and in a map and a set. `MAX_PAGE` makes a breaking change.
import { service, unary } from "pipit";
import * as z from "zod";

const page = z
  .string()
  .transform(Number)
  .pipe(z.int().max(Number(process.env["MAX_PAGE"] ?? 500)));

export const Search = service("earlier.Search", {
  find: unary(z.object({ page, tags: z.set(z.string().min(1)).max(5) }), z.map(z.string(), z.object({ at: z.date() }))),
});
