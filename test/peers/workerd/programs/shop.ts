import { bool, serverStream, service, string, u32, unary } from "pipit";
import * as z from "zod";

/** The service that gateway.ts forwards to backend.ts. */
export const Shop = service("workerd.Shop", {
  buy: unary(string, string, { idempotency: "once" }),
  /** Describes the file that has arrived, with its SHA-256. */
  upload: unary(z.object({ title: z.string().min(1), file: z.file() }), z.string()),
  count: serverStream(u32, string),
  /** Whether a `count` of this user is running. */
  isCounting: unary(string, bool),
  /** Calls the gateway's `count` as this user, and leaves after one item. Returns `isCounting` as of that item. */
  leaveCount: unary(string, bool),
  /** Makes the backend's Worker throw during the next request, before or after it has served the call. */
  failNext: unary(z.enum(["before", "after"]), z.void()),
});
