/** The two calls of the HTTP benchmarks, which every system implements in the same way. */
import { type Order, sampleOrder } from "../support/order.ts";

/** The handler of the tiny call. */
export const hello = ({ name }: { name: string }): { message: string } => ({ message: `Hello, ${name}!` });
/** The handler of the 1 kB call. */
export const echo = (order: Order): Order => order;

/** The request and the expected reply of each method. */
export const samples = {
  hello: { request: { name: "Ada" }, reply: hello({ name: "Ada" }) },
  echo: { request: sampleOrder, reply: sampleOrder },
};

/** Builds a type in some schema language. Each system derives its schemas from {@link samples}, so that they are equal. */
export interface SchemaBuilder<T> {
  readonly leaves: Readonly<Record<"string" | "number" | "boolean", T>>;
  array(item: T): T;
  object(fields: Record<string, T>): T;
}

/** Derives a type from an example value. */
export function typeOf<T>(value: unknown, builder: SchemaBuilder<T>): T {
  if (Array.isArray(value)) return builder.array(typeOf(value[0], builder));
  if (typeof value !== "object") return builder.leaves[typeof value as "string"];
  const fields = Object.entries(value as object).map(([name, member]) => [name, typeOf(member, builder)] as const);
  return builder.object(Object.fromEntries(fields));
}
