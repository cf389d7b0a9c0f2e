import { connectionNames, fieldName } from "./field-names.ts";

const maxTexts = 1000;
const maxTextLength = 64;
const texts = new Map<string, string>();

/** Interns a string, since the HPACK tables of most connections hold the same strings. Never pass secrets. */
export function intern(text: string): string {
  const known = texts.get(text);
  if (known !== undefined || text.length > maxTextLength) return known ?? text;
  if (texts.size >= maxTexts) texts.clear();
  texts.set(text, text);
  return text;
}

const names = new Map<string, string>();

/**
 * Returns V8's own copy of a valid header name, which it compares with string literals by address. Returns undefined
 * if the name is invalid, forbidden or unusually long.
 */
export function internName(text: string): string | undefined {
  let name = names.get(text);
  if (name !== undefined) return name;
  if (text.length > maxTextLength || !fieldName.test(text.replace(/^:/, "")) || connectionNames.has(text))
    return undefined;
  if (names.size >= maxTexts) names.clear();
  [name = text] = Object.keys({ [text]: true });
  names.set(name, name);
  return name;
}
