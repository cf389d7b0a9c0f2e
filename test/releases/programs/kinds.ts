import {
  any,
  array,
  bidi,
  bytes,
  clientStream,
  oneway,
  serverStream,
  service,
  string,
  struct,
  u32,
  unary,
} from "pipit";

const Text = struct({ text: string });

/** A method of each kind and with each option. */
export const Kinds = service("earlier.Kinds", {
  once: unary(Text, Text, { idempotency: "once" }),
  refuse: unary(Text, Text, { errors: { tooLong: struct({ most: u32 }) } }),
  packed: unary(array(string), array(string), { compress: true }),
  large: unary(bytes, bytes),
  untyped: unary(),
  context: unary(Text, any),
  count: serverStream(u32, u32),
  sum: clientStream(u32, u32),
  chat: bidi(Text, Text),
  /** Sends long items for more than a second, so that its client sends a heartbeat. */
  feed: serverStream(Text, Text),
  note: oneway(Text),
  noted: unary(Text, array(string)),
});
