/**
 * Text as an application has it. V8 represents a string by its origin (a literal, parsed, joined, cut) and by its characters (one or two
 * bytes each). Code that has seen one representation can be several times as fast as code that has seen them all.
 */

const ascii = "order customer invoice delivery of the blue large table is ready for Berlin Smith 42 and new".split(" ");
const latin1 = ["Müller", "café", "São"];
const wide = ["Łódź", "it’s", "東京"];

const origins: readonly ((text: string) => string)[] = [
  parsed,
  (text) => Object.keys({ [text]: 0 })[0] as string, // Interned, as a literal is.
  (text) => parsed(text.slice(0, 3)) + parsed(text.slice(3)),
  (text) => parsed(` ${text} `).slice(1, -1),
  (text) => new TextDecoder().decode(new TextEncoder().encode(text)),
];

/**
 * Returns words of `length` UTF-16 units in all, the same for the same `index`. Of 16 consecutive indexes, one has a Latin-1 letter and
 * one has a character beyond Latin-1. Call this before measuring: it is slow.
 */
export function variedText(index: number, length: number): string {
  const first = index % 16 === 7 ? latin1 : index % 16 === 15 ? wide : ascii;
  return withOrigin(index, words(first, index, length));
}

/** Like {@link variedText}, but only ASCII letters, digits and hyphens: for identifiers, tokens and headers. */
export function variedAscii(index: number, length: number): string {
  return withOrigin(index, words(ascii, index, length).replaceAll(" ", "-"));
}

/** Returns an equal string, whose origin depends on `index`. For text whose content is given. */
export function withOrigin(index: number, text: string): string {
  return (origins[index % origins.length] as typeof parsed)(text);
}

/** Returns a deep copy of JSON data whose strings have all origins, beginning with that of `index`. */
export function withOrigins<T>(index: number, data: T): T {
  let next = index;
  return JSON.parse(JSON.stringify(data), (_, item: unknown) =>
    typeof item === "string" ? withOrigin(next++, item) : item,
  ) as T;
}

/** Returns an equal string, as `JSON.parse` makes it. */
export function parsed(text: string): string {
  return JSON.parse(JSON.stringify(text)) as string;
}

function words(first: readonly string[], index: number, length: number): string {
  let text = first[index % first.length] as string;
  for (let state = index; text.length < length;) {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    text += ` ${ascii[(state >>> 16) % ascii.length]}`;
  }
  return text.slice(0, length);
}
