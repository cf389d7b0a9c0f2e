// Tested in test/integration/validation/request-values.test.ts.
import { countKeys, decodedSize } from "@pipit/codec/internal";

/** The characters of the shortest field that can be one of many: `"a":0,` */
const minFieldLength = 6;
/** The start of a value with a type tag of typed-values.ts. Its key is no field. */
const tagStart = /\{"\$(?:date|temporal|bigint|number|bytes|set|map|file|object|undefined)":/y;

/** Checks JSON text against the limit on a request's keys, before it is parsed. @throws Fault if it has too many */
export function countJsonKeys(text: string): void {
  const { keysLeft } = decodedSize;
  if (!mayHaveMoreKeys(text, keysLeft)) return;
  let keys = 0;
  let isInString = false;
  for (let i = 0; i < text.length; i++) {
    const character = text[i];
    if (character === '"') isInString = !isInString;
    else if (isInString) i += character === "\\" ? 1 : 0;
    else if (character === ":") keys++;
    else if (character === "{" && text[i + 2] === "$") {
      tagStart.lastIndex = i;
      if (tagStart.test(text)) keys--;
    }
  }
  if (keys > keysLeft) countKeys(keys);
}

/** Counts only colons, which is many times as fast as telling them from those in strings. */
function mayHaveMoreKeys(text: string, maxKeys: number): boolean {
  if (text.length < minFieldLength * maxKeys) return false;
  let colons = 0;
  for (let at = text.indexOf(":"); at >= 0; at = text.indexOf(":", at + 1)) if (++colons > maxKeys) return true;
  return false;
}
