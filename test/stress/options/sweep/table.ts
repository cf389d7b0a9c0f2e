import { readFileSync } from "node:fs";

/** A row of the manual's table of options. */
export interface Option {
  /** The interface that declares it, such as `ServerOptions`. */
  readonly owner: string;
  readonly name: string;
  /** The members of its union type, such as `boolean` and `"optional"`. Nested types are blanked. */
  readonly types: readonly string[];
  readonly description: string;
}

/** Reads `docs/options.md`, which `test/repository/options.test.ts` keeps equal to the exported types. */
export function listOptions(): Option[] {
  const page = readFileSync(new URL("../../../../docs/options.md", import.meta.url), "utf8");
  const [, ...sections] = page.split("\n## ");
  return sections.flatMap((section) => {
    const owner = /\n`(\w+)`\./.exec(section)?.[1] ?? "";
    const rows = section.matchAll(/^\| `(\w+)` \| `(.*?)` \| (.*) \|$/gm);
    return Array.from(rows, ([, name = "", type = "", description = ""]) => ({
      owner,
      name,
      types: membersOf(type),
      description,
    }));
  });
}

function membersOf(type: string): string[] {
  return type
    .replace(/^Renewable<(.*)>$/, "$1")
    .replace(/\(.*|<.*>|\{.*\}/, "…")
    .split(" \\| ");
}
