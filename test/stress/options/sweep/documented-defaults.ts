import { listOptions, type Option } from "./table.ts";

const units: Readonly<Record<string, number>> = { ms: 1, s: 1000, KiB: 2 ** 10, MiB: 2 ** 20 };

/** The options whose description names a value as the default, with that value. */
export function listDefaults(): { readonly option: Option; readonly value: unknown }[] {
  const options = listOptions();
  const names = new Set(options.map(({ name }) => name));
  return options
    .map((option) => ({ option, value: defaultOf(option, names) }))
    .filter(({ value }) => value !== undefined);
}

/** Undefined for a default that is described in words, or is the value of another option. */
function defaultOf({ types, description }: Option, optionNames: ReadonlySet<string>): unknown {
  const text = /\bDefault:? (?!timeout)(.*)/.exec(description)?.[1] ?? "";
  const [, digits, unit] = /^(\d[\d,]*(?:\.\d+)?|Infinity)(?: (\w+))?[.,;:](?: |$)/.exec(text) ?? [];
  if (digits !== undefined && types.includes("number"))
    return Number(digits.replaceAll(",", "")) * (unit === undefined ? 1 : (units[unit] ?? Number.NaN));

  const word = /^`?"?([^\s`"]+?)"?`?[.,;:](?: |$)/.exec(text)?.[1] ?? "";
  if (word === "true" || word === "false") return word === "true";
  if (word === "off" && types.includes("false")) return false;
  if (word === "on" && types.includes("false")) return {};
  if (types.includes(`"${word}"`)) return word;
  if (word === "" || !text.startsWith("`") || optionNames.has(word)) return undefined;
  if (types.includes("readonly string[]")) return [word];
  return types.includes("string") ? word : undefined;
}
