import { variedText, withOrigin } from "./varied-text.ts";

/** Properties that hold no free text: an enumeration, and the type name of protobuf-es. */
const fixedKeys = new Set(["status", "$typeName"]);
/** With this many strings, V8 has seen each origin with each kind of character. */
const shownStrings = 2000;

type Place = readonly [owner: Record<string, unknown>, key: string, text: string];

/**
 * Passes `message` to `use` several times, with other text in its strings, so that a codec is not optimized for the one message that is
 * measured. Afterwards the message has its own text again, in strings of all origins.
 */
export function showVariedText(message: unknown, use: (message: never) => unknown): void {
  const places = placesIn(message);
  if (places.length === 0) return;
  for (let round = 0; round < shownStrings / places.length; round++) {
    for (const [i, [owner, key]] of places.entries()) owner[key] = variedText(round + i, 20);
    use(message as never);
  }
  for (const [i, [owner, key, text]] of places.entries()) owner[key] = withOrigin(i, text);
}

function placesIn(value: unknown): Place[] {
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return [];
  const owner = value as Record<string, unknown>;
  return Object.entries(owner).flatMap(([key, item]): Place[] =>
    typeof item === "string" && !fixedKeys.has(key) ? [[owner, key, item]] : placesIn(item),
  );
}
