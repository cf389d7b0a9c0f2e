import type { createServer } from "pipit";
import { memoryReplyStore } from "pipit/server";

type ServerOptions = NonNullable<Parameters<typeof createServer>[0]>;

/** Options of a test server that is mounted, and so exposed, although it has no users and may have only types. */
export function mountable(options: ServerOptions = {}): ServerOptions {
  const waived = typeof options.strict === "object" ? (options.strict.except ?? []) : [];
  const replyStore = options.replyStore ?? memoryReplyStore({ clock: options.clock });
  return { callerKey: () => "", ...options, replyStore, strict: { except: ["authentication", "schemas", ...waived] } };
}
