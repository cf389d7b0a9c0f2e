import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../tooling/repository.ts";
import { optionSources } from "./option-sources.ts";

/** One row of a table. */
export interface OptionRow {
  readonly name: string;
  readonly type: string;
  readonly text: string;
}

/** Types of the options that the introduction explains once, instead of a row in each table. */
const typesForTests = new Set(["`Clock`", "`Random`", "`VirtualClock`"]);

/** A first sentence that says only whose options these are, as the heading does. */
const repeatsHeading =
  /^(?:Options of (?:`|a method)|Options shared|(?:The|Connection and) (?:\w+ )?options).*?\.(?: |$)/;

const introduction = `# Options

\`npm run format\` generates this page from the doc comments. Names that end in \`Ms\` are milliseconds, and in \`Bytes\` bytes.
For [tests](testing.md), clients, servers, \`tcp\` and network registries also take a \`clock\`, and most a \`random\` number generator. With gossip
\`keys\`, that generator must be cryptographically secure.

Convert environment variables before you pass them: the text \`"false"\` is not \`false\`, and \`Number()\` of an unset variable is \`NaN\`. Most such
values get an error that names the option. The switches of codecs and the simulated network are not checked.
Pass \`undefined\` for the default. Do not assume that \`null\` or 0 turns an option off. To lift a limit, pass \`Infinity\` where it is accepted, and not 0 or -1.`;

/** The text of `docs/options.md`. */
export function optionsPage(): string {
  const parts = optionSources.map((source) => {
    const code = readFileSync(join(root, source.file), "utf8");
    const { summary, rows } = readOptions(code, source.name);
    const table = [...(source.base === undefined ? [] : readOptions(code, source.base).rows), ...rows]
      .filter(({ type }) => !typesForTests.has(type))
      .map((row) => (source.defaults === undefined ? row : withDefault(row, code, source.defaults)))
      .map(({ name, type, text }) => `| \`${name}\` | ${type} | ${withoutUnit(name, text)} |`);
    const head = `## ${source.heading.replace(/^[\w.]+\(.*\)$/, "`$&`")}\n\n\`${source.name}\`.`;
    const lead = source.omitsSummary === true ? "" : ` ${summary.replace(repeatsHeading, "")}`.trimEnd();
    return `${head}${lead}\n\n| option | type | description |\n|---|---|---|\n${table.join("\n")}\n`;
  });
  return `${introduction}\n\n${parts.join("\n")}`;
}

/** Appends the option's default, which must be a number literal in the object `constant`. */
function withDefault(row: OptionRow, source: string, constant: string): OptionRow {
  const value = new RegExp(`const ${constant}\\b[^}]*\\b${row.name}: ([\\d_]+),`).exec(source)?.[1];
  if (value === undefined) throw new Error(`No number for ${row.name} in ${constant}`);
  return { ...row, text: `${row.text} Default ${value.replaceAll("_", ",")}.` };
}

/** Removes a unit that the option's name already states. Tooltips keep it. */
function withoutUnit(name: string, text: string): string {
  return /(?:Ms|Bytes)$/.test(name) ? text.replace(/, in (?:milliseconds|ms|bytes)(?=[.;,])/, "") : text;
}

/** The members of the interface `name` with their comments, and the comment above it. Expects the layout of our formatter. */
export function readOptions(source: string, name: string): { summary: string; rows: OptionRow[] } {
  const at = new RegExp(
    `(?<doc>/\\*\\*(?:(?!\\*/)[\\s\\S])*\\*/\\n)?export interface ${name}\\b[^\\n]*\\{\\n(?<body>[\\s\\S]*?)\\n\\}`,
  );
  const { doc = "", body } = at.exec(source)?.groups ?? {};
  if (body === undefined) throw new Error(`No interface ${name} in this source`);
  const member =
    /(?<doc>^ {2}\/\*\*(?:(?!\*\/)[\s\S])*\*\/\n)?^ {2}(?:readonly )?(?<name>\w+)\??(?::\s+|(?<method>\())(?<type>[\s\S]*?);$(?!\n {3})/gm;
  const members = [...body.matchAll(member)].filter(([text]) => !text.includes("@internal"));
  const rows = members.map(({ groups = {} }) => ({
    name: groups["name"] ?? "",
    type: groups["method"] === undefined ? typeText(groups["type"] ?? "") : "`function`",
    text: prose(groups["doc"] ?? ""),
  }));
  return { summary: prose(doc), rows };
}

function typeText(type: string): string {
  const flat = type
    .replaceAll(/\/\*\*[\s\S]*?\*\//g, "")
    .replaceAll(/\s+/g, " ")
    .replaceAll(/(?<=^|: )\| /g, "")
    .replace(/ \| undefined$/, "");
  return `\`${flat.replace(/^\((.*)\)$/, "$1").replaceAll("|", "\\|")}\``;
}

/** A doc comment as one line of Markdown, without its tags. */
function prose(comment: string): string {
  return comment
    .replaceAll(/^\s*\/\*\*|\s*\*\/\s*$|^\s*\* ?/gm, "")
    .replace(/^@[\s\S]*/m, "")
    .replaceAll(/\{@link (\w+(?:\.\w+)?)\}/g, "`$1`")
    .replaceAll(/\s+/g, " ")
    .replaceAll("|", "\\|")
    .trim();
}
