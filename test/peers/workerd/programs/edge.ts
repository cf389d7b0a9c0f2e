import { serverStream, service, string, u32, unary } from "pipit";
import * as z from "zod";

const Row = z.object({ id: z.bigint(), at: z.date(), name: z.string().min(1) });

/** The service of worker.ts. `events` lets a client observe what the handlers did. */
export const Edge = service("workerd.Edge", {
  who: unary(u32, string),
  count: serverStream(u32, string),
  save: unary(Row, Row),
  readFile: unary(z.file(), z.string()),
  repeat: unary(u32, string, { compress: true }),
  pay: unary(string, u32, { idempotency: "once" }),
  quiet: serverStream(string, string),
  /** Lets the handler of `pay` or `quiet` with this name go on. */
  finish: unary(string, string),
  /** Calls a method in another request, with `name` as its message and key, and disconnects once it has started. */
  leave: unary<{ method: "hang" | "pay"; name: string }, string>(),
  hang: unary(string, string),
  tick: serverStream(string, u32),
  /** These use `afterCall`, and record `name` in the events. `metered` never ends by itself. */
  audited: unary<{ name: string; ending: "reply" | "error" | "wait" | "broken audit" }, string>(),
  metered: serverStream(string, u32),
  crash: unary(string, string),
  render: unary(u32, string),
  events: unary<{}, { seen: string[]; inFlight: number }>(),
});
