import {
  bidi,
  bytes,
  clientStream,
  type Infer,
  oneway,
  serverStream,
  service,
  string,
  struct,
  u32,
  unary,
} from "pipit";

/** What a call asks for: `id` names it, `does` what its handler does, `count` how many items, each with `bytes` of padding. */
const Ask = struct({ id: u32, does: string, count: u32, padding: bytes });
const Item = struct({ id: u32, index: u32, padding: bytes });

/** A method of each kind, and of each promise of how often it may run. */
export const Fuzz = service("fuzz.Stack", {
  plain: unary(Ask, Item),
  safe: unary(Ask, Item, { idempotency: "safe" }),
  packed: unary(Ask, Item, { idempotency: "idempotent", compress: true }),
  once: unary(Ask, Item, { idempotency: "once" }),
  declared: unary(Ask, Item, { errors: { refused: struct({ id: u32 }) } }),
  items: serverStream(Ask, Item),
  safeItems: serverStream(Ask, Item, { idempotency: "safe", compress: true }),
  sum: clientStream(Ask, Item),
  chat: bidi(Ask, Item),
  note: oneway(Ask),
});

export type Ask = Infer<typeof Ask>;
export type MethodName = keyof typeof Fuzz.methods;

export const methodNames = Object.keys(Fuzz.methods) as MethodName[];
export const repeatable: ReadonlySet<MethodName> = new Set(["safe", "packed", "safeItems"] as const);
