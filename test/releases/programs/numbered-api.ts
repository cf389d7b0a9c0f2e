// A contract with numeric enums. `RENUMBERED` swaps two members.
import { service, unary } from "pipit";
import * as z from "zod";

const State = z.enum(process.env["RENUMBERED"] === undefined ? { Open: 0, Paid: 1 } : { Paid: 0, Open: 1 });
const Level = z.enum({ Low: 0, High: 1 });
const Named = Level.meta({ id: "Level" });

export const Orders = service("earlier.Orders", {
  find: unary(z.object({ id: z.string().trim() }), z.object({ state: State })),
  rank: unary(z.object({ from: Named, to: Named.describe("The highest level").default(1) }), z.array(Level.nullable())),
  // Zod merges these fields only while their JSON Schemas are equal.
  merge: unary(z.object({ level: Level }).and(z.object({ level: z.enum({ Off: 0, On: 1 }) })), z.object({})),
});
