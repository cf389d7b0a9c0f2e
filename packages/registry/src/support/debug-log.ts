import { debugLog, messageOf } from "@pipit/core/internal";

/** Wraps a registry's `onEvent`, so that the debug log gets each event's type, error and plain fields, and those of its `member`. */
export function withDebugLog<E extends { readonly type: string }>(
  registry: string,
  listener: (event: E) => void,
): (event: E) => void {
  if (debugLog === undefined) return listener;
  return (event) => {
    const { member, ...rest } = event as { readonly member?: object };
    const fields = Object.entries<unknown>({ ...rest, ...member }).flatMap(([name, value]) => {
      if (name === "error") return ` error=${messageOf(value)}`;
      return name !== "type" && (typeof value === "string" || typeof value === "number") ? ` ${name}=${value}` : [];
    });
    debugLog?.(`registry ${registry}: ${event.type}${fields.join("")}`);
    listener(event);
  };
}
