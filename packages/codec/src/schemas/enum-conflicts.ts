import { childrenOf, type Schema } from "../engine/schema.ts";
import { type Composite, unwrapperOf } from "../engine/schema-refs.ts";

type Enumeration = Extract<Schema, { readonly type: "enumeration" }>;

/**
 * Lists the `openEnumeration` values whose meaning differs between two valid, compatible schemas. Fingerprints and
 * `readerOf` see such an enum as an `i32`, and so cannot notice that it was renumbered.
 */
export function enumConflicts(writer: Schema, reader: Schema): string[] {
  const unwrapWritten = unwrapperOf(writer);
  const unwrapRead = unwrapperOf(reader);
  const conflicts: string[] = [];
  const compared = new Map<Composite, Set<Composite>>();
  const compare = (written: Schema | undefined, read: Schema | undefined, path: string): void => {
    const from = unwrapWritten(written);
    const to = unwrapRead(read);
    if (from === undefined || to === undefined || compared.get(from)?.has(to)) return;
    compared.set(from, (compared.get(from) ?? new Set<Composite>()).add(to));
    if (from.type === "enumeration" && to.type === "enumeration") {
      conflicts.push(...renumbered(from, to).map((text) => `${path}: ${text}`));
    } else if (from.type === "struct" && to.type === "struct") {
      const types = new Map(from.fields.map(({ name, of }) => [name, of]));
      const taken = new Set(to.fields.map(({ name }) => name));
      for (const { name, of, aliases = [] } of to.fields) {
        const oldName = types.has(name) ? name : (aliases.find((one) => types.has(one) && !taken.has(one)) ?? name);
        taken.add(oldName);
        compare(types.get(oldName), of, `${path}.${name}`);
      }
    } else if (from.type === "union" && to.type === "union") {
      for (const { tag, of } of to.of) compare(from.of.find((one) => one.tag === tag)?.of, of, `${path}(${tag})`);
    } else {
      for (const [i, child] of childrenOf(from).entries()) compare(child, childrenOf(to)[i], `${path}[]`);
    }
  };
  compare(writer, reader, "$");
  return conflicts;
}

/** Describes each name that has another number in `to`, and each number that has only other names there. */
function renumbered(from: Enumeration, to: Enumeration): string[] {
  if (from.numbers === undefined || to.numbers === undefined) return [];
  const numbers = new Map(to.numbers.map((number, i) => [to.of[i], number]));
  const names = new Map(to.numbers.map((number, i) => [number, to.of[i]]));
  const kept = new Set(from.numbers.filter((number, i) => numbers.get(from.of[i]) === number));
  return from.numbers.flatMap((number, i) => {
    const name = from.of[i];
    if ((numbers.get(name) ?? number) !== number) return `"${name}" changed from ${number} to ${numbers.get(name)}`;
    return names.has(number) && !kept.has(number) ? `${number} changed from "${name}" to "${names.get(number)}"` : [];
  });
}
