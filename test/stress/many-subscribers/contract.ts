import { bytes, clientStream, serverStream, service, string, struct, u32, unary } from "pipit";

/** The service of a server with many subscribers. */
export const Feed = service("test.Feed", {
  watch: serverStream(struct({ topic: string, after: u32 }), struct({ id: u32, text: string }), { subscription: true }),
  /** Extends a topic to the event with this id, and returns the id. */
  publish: unary(struct({ topic: string, lastId: u32 }), u32, { idempotency: "idempotent" }),
  /** Returns the text of an event, which stays in the reply store. */
  order: unary(u32, string, { idempotency: "once" }),
  /** Reads nothing until `readUploads` is called. Returns the number of chunks. */
  upload: clientStream(bytes, u32),
  readUploads: unary(struct({}), struct({}), { idempotency: "idempotent" }),
});

/** The text of an event. Sizes alternate between 3 kB and 100 B. */
export function textOf(id: number): string {
  return String(id).padEnd(id % 2 === 1 ? 3000 : 100, " news");
}

/** The timeout of each call and step, in milliseconds. One process plays all subscribers, so on a slow machine they answer late. */
export const patienceMs = 600_000;

/** The timeouts of both ends' connections. They also keep frozen subscribers in the server's memory. */
export const patientLimits = { handshakeTimeoutMs: patienceMs, keepaliveTimeoutMs: patienceMs };
