/** The members of numeric enums. Only their numbers are sent, and a JSON Schema does not show their names. */
import { numericMembersOf, type ValidatorSchema } from "@pipit/core/internal";
import type { Finding } from "./finding.ts";
import { pairedParts, validatorGraph } from "./paired-parts.ts";
import { renamedNumber, renumberedValue, without } from "./risks.ts";
import type { MessageSnapshot, NumericEnum } from "./snapshot.ts";
import { subschemaPaths } from "./validator-cases.ts";

/** Holds an enum's members during a conversion. It is never stored. */
const membersKeyword = "x-members";

/** Adds the numeric members of a `z.enum` to its JSON Schema. */
export function annotateNumericEnum(part: object, schema: ValidatorSchema): void {
  const members = numericMembersOf(part);
  if (members.length > 0) schema[membersKeyword] = Object.fromEntries(members);
}

/** Returns the enum that {@link annotateNumericEnum} has added to a part, unless the part only refers to it. */
export function numericEnumsOf(part: ValidatorSchema): NumericEnum[] {
  const members = part[membersKeyword] as NumericEnum | undefined;
  return members === undefined || part.$ref !== undefined ? [] : [members];
}

/**
 * Warns of each member that has different numbers in two versions of a message, or else of each number that has
 * different names.
 */
export function compareNumericEnums(written: MessageSnapshot, read: MessageSnapshot, root: string): Finding[] {
  if (written.numericEnums === undefined || read.numericEnums === undefined) return [];
  const [sent, accepted] = [written.validator ?? {}, read.validator ?? {}];
  const [writtenEnumsOf, readEnumsOf] = [enumReader(written), enumReader(read)];
  return pairedParts(validatorGraph(sent), validatorGraph(accepted), root).flatMap(({ path, parts }) => {
    const [writtenEnums, readEnums] = [writtenEnumsOf(parts[0]), readEnumsOf(parts[1])];
    const names = new Set(writtenEnums.flatMap((members) => Object.keys(members)));
    const renumbered = [...names].filter((name) =>
      isRenumbered(numbersOf(name, writtenEnums), numbersOf(name, readEnums)),
    );
    if (renumbered.length > 0) return renumbered.map((name) => renumberedValue(path, name));
    return [...new Set(writtenEnums.flatMap((members) => Object.values(members)))]
      .filter((number) => isRenamed(namesOf(number, writtenEnums), namesOf(number, readEnums)))
      .map((number) => renamedNumber(path, number));
  });
}

/** Returns a function that finds the enums of some parts. A snapshot lists those of a shared type at its first use. */
function enumReader({
  validator = {},
  numericEnums,
}: MessageSnapshot): (parts: readonly ValidatorSchema[]) => NumericEnum[] {
  const firstUses = subschemaPaths(validator);
  return (parts) => {
    const paths = new Set(parts.filter((part) => part.enum !== undefined).map((part) => firstUses.get(part) ?? ""));
    return [...paths].flatMap((path) => numericEnums?.[path] ?? []);
  };
}

/**
 * Whether a name has lost one number and gained another. It has a number for each case of a union that uses it, so
 * repeated numbers are counted. A case that only comes or goes renumbers nothing.
 */
function isRenumbered(written: readonly number[], read: readonly number[]): boolean {
  const isLost = (number: number): boolean => countOf(number, written) > countOf(number, read);
  const isGained = (number: number): boolean => countOf(number, read) > countOf(number, written);
  return [...new Set(written)].some(isLost) && read.some(isGained);
}

/** Whether a number has lost one name and gained another. An alias that only comes or goes renames nothing. */
function isRenamed(written: readonly string[], read: readonly string[]): boolean {
  return without(written, read).length > 0 && without(read, written).length > 0;
}

function namesOf(number: number, enums: readonly NumericEnum[]): string[] {
  return enums.flatMap((members) => Object.keys(members).filter((name) => members[name] === number));
}

function countOf(number: number, numbers: readonly number[]): number {
  return numbers.filter((each) => each === number).length;
}

function numbersOf(name: string, enums: readonly NumericEnum[]): number[] {
  return enums.filter((members) => Object.hasOwn(members, name)).map((members) => members[name] as number);
}
