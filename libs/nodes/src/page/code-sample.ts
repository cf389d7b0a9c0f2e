import { readFileSync } from "node:fs";

const tokens = /(\/\/.*|\/\*.*?\*\/)|("[^"\n]*")|\b(?:async|await|const|export|for|if|of|return|yield)\b/g;

/**
 * Returns the lines between `// #region NAME` and `// #endregion` in a source file, as highlighted HTML.
 *
 * @throws Error if the file has no such region
 */
export function codeSample(file: URL, name: string): string {
  const region = new RegExp(`^( *)// #region ${name}\\r?\\n([^]*?)\\s*// #endregion`, "m");
  const [, indent, lines] = region.exec(readFileSync(file, "utf8")) ?? [];
  if (lines === undefined) throw new Error(`${file.href} has no region "${name}"`);
  return lines
    .replaceAll(new RegExp(`^${indent}`, "gm"), "")
    .replaceAll("&", "&amp;")
    .replaceAll("<", "&lt;")
    .replaceAll(tokens, (token, comment?: string, text?: string) => {
      return `<span class="${comment ? "comment" : text ? "string" : "keyword"}">${token}</span>`;
    });
}
