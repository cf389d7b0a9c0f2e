import { boxedWords, chargeMemory, heavyWords, objectWords } from "../bytes/decoded-size.ts";

/** How many nesting levels of a field's default value are inspected to estimate its heap size. */
const maxLevels = 8;

/** Wraps the factory of a field's default value, so that each value counts against the decoder's memory limit. */
export function chargedDefault(create: () => unknown): () => unknown {
  let last: unknown;
  let words: number | undefined;
  return () => {
    const value = create();
    if (words === undefined) words = estimateWords(value, maxLevels, new Set());
    // A value that is shared by all messages takes no further memory.
    else if (value !== last) chargeMemory(words);
    last = value;
    return value;
  };
}

function estimateWords(value: unknown, levels: number, seen: Set<unknown>): number {
  if (typeof value === "string") return boxedWords("string") + (value.length >> 3);
  if (typeof value !== "object" || value === null || levels === 0 || seen.has(value)) return 0;
  seen.add(value);
  if (value instanceof Date) return boxedWords("date");
  if (ArrayBuffer.isView(value)) return heavyWords + (value.byteLength >> 3);
  const isTable = value instanceof Map || value instanceof Set;
  const parts: unknown[] = isTable ? [...value] : Object.values(value);
  const own = isTable ? heavyWords : objectWords;
  return parts.reduce<number>((sum, part) => sum + 1 + estimateWords(part, levels - 1, seen), own);
}
