/** Edits of a contract, of its handwritten file, or of both. An export follows each. */
import type { Draws } from "../draws.ts";
import type { Api, Field } from "./api.ts";
import type { Language } from "./files.ts";

/** A contract and the text of its file. */
export interface Version extends Api {
  readonly text: string;
}

type Edits = Readonly<Record<string, (version: Version, draws: Draws) => Partial<Version>>>;

function withoutOne<T>(members: readonly T[], draws: Draws): readonly T[] {
  const removed = draws.pick(members);
  return members.length > 1 ? members.filter((member) => member !== removed) : members;
}

const shared: Edits = {
  "add a field"({ fields }, draws) {
    const field: Field = { name: `field${draws.id()}`, type: draws.pick(["string", "State"]), isRequired: false };
    return { fields: [field, ...fields] };
  },
  "remove a field": ({ fields }, draws) => ({ fields: withoutOne(fields, draws) }),
  "add an enum value": ({ values }, draws) => ({ values: [`value${draws.id()}`, ...values] }),
  "remove an enum value": ({ values }, draws) => ({ values: withoutOne(values, draws) }),
  "swap two enum values in the file": ({ text }) => ({
    text: text.replace(/^( *OPEN[ =\d-]*)([,;\s]+)(PAID[ =\d-]*)/m, "$3$2$1"),
  }),
  "make a field optional"({ fields, text }, draws) {
    const { name, type } = draws.pick(fields);
    return {
      fields: fields.map((field) => (field.name === name ? { name, type, isRequired: false } : field)),
      text: text.replace(`required ${type} ${name}`, `optional ${type} ${name}`),
    };
  },
};

/** An edit that replaces the parent of `Shop`, after which it has the methods `inherited`. */
function reparent(replacement: string, inherited: readonly string[]): Edits[string] {
  const parent = "extends Base {";
  return ({ text }) => (text.includes(parent) ? { inherited, text: text.replace(parent, replacement) } : {});
}

export const editsOf: Readonly<Record<Language["name"], Edits>> = {
  proto2: shared,
  thrift: {
    ...shared,
    "remove the parent": reparent("{", []),
    "extend the grandparent": reparent("extends Root {", ["ping"]),
    "copy the parent's function": reparent("extends Root { void reset()", ["ping", "reset"]),
  },
};
