/** Compares two modules that `pipit generate` wrote for `.proto` files. Tested in packages/cli/test/idl/generate-defaults.test.ts. */

/** The end of the comment that documents a default which is not applied, and the field below it. */
const absentField =
  /If absent, its value is [^\n]*?\s*(?:\* @deprecated[^\n]*\s*)?\*\/\s*["']?([\w$]+)["']?: optional\(/g;

/** A field with a default, as the generator writes it. */
const fieldWithDefault = /([\w$]+)"?: optional\([\w$.]+, \{ default: /g;

/** Names the fields that stay absent in the old module, and decode to their `[default = …]` in the new one. */
export function gainedDefaults(oldModule: string, newModule: string): readonly string[] {
  const noLongerAbsent = namesIn(oldModule, absentField).difference(namesIn(newModule, absentField));
  const withDefault = namesIn(newModule, fieldWithDefault);
  return [...noLongerAbsent].filter((name) => withDefault.has(name));
}

function namesIn(module: string, pattern: RegExp): Set<string> {
  return new Set(Array.from(module.matchAll(pattern), ([, name = ""]) => name));
}
