// Prints Hessian records that omit fields with defaults, in hexadecimal, and decodes those that it is given as a line.
import { createInterface } from "node:readline";
import * as p from "pipit";
import { hessian } from "pipit/dubbo";

const fields = {
  limit: p.optional(p.i32, { default: 10 }),
  tags: p.optional(p.array(p.string), { default: () => ["new"] }),
  // A default need not be a value of its type.
  max: p.optional(p.u32, { default: Infinity }),
  note: p.implicit(p.string),
  owners: p.record(p.string),
  steps: p.set(p.string),
};
/** A Java object and a map. */
const Plans = hessian(p.tuple([p.struct(fields, { name: "org.acme.Plan" }), p.struct(fields)]));
const plan = { owners: { zeta: "Zoe", mid: "Max" }, steps: new Set(["pay", "pack"]) };

console.log(JSON.stringify({ hex: Buffer.from(Plans.encode([plan, plan])).toString("hex") }));

for await (const line of createInterface(process.stdin)) {
  const { hex } = JSON.parse(line) as { readonly hex: string };
  const plans = Plans.decode(Buffer.from(hex, "hex"));
  console.log(JSON.stringify(plans.map((one) => ({ ...one, max: String(one.max), steps: [...one.steps] }))));
}
