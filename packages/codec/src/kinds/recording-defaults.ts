/**
 * Makes the decoders of a generated `message` record the defaults that they fill in, as those of Protobuf and Thrift do.
 * A gateway would otherwise pass an absent field on as set.
 * Tested in test/integration/forward/declared-defaults.test.ts.
 */
import { getBits } from "../engine/bits.ts";
import type { Member, OptionalDef } from "../engine/children.ts";
import { type Field, headBitsOf } from "../engine/members.ts";
import type { StructDef, StructNode } from "./struct.ts";
import { withFilledDefaults } from "../defaults/filled-defaults.ts";

/** Records that a decoder has filled in the fields `names` of a new message. */
export type DefaultRecorder = (message: object, names: readonly string[]) => void;

/** Changes a message's declaration so that its decoders record defaults. The zeros of `implicit` fields do not count. */
export function recordDefaults(def: StructDef, members: readonly Member<OptionalDef>[]): void {
  const { build } = def;
  // The members are read at first use, because their getters may refer to later declarations.
  const defaultedNames = (): ReadonlySet<string> =>
    new Set(members.flatMap(([name, get]) => (get().makeDefault === undefined || get().implicit ? [] : [name])));
  const recording: Pick<StructDef, "build" | "createDefaultRecorder"> = {
    createDefaultRecorder: () => recorderOf(defaultedNames()),
    build(nodes) {
      const node = build(nodes) as StructNode;
      const names = defaultedNames();
      return names.size === 0 ? node : Object.assign(node, recordingDecoders(node, names));
    },
  };
  Object.assign(def, recording);
}

function recorderOf(defaulted: ReadonlySet<string>): DefaultRecorder | undefined {
  if (defaulted.size === 0) return undefined;
  return (message, names) => {
    const filled = names.filter((name) => defaulted.has(name));
    if (filled.length > 0) withFilledDefaults(message, filled);
  };
}

/** Returns native decoders that find the absent fields in the bitmap with which a struct starts. */
function recordingDecoders(
  { fields, decode, genDecode }: StructNode,
  defaulted: ReadonlySet<string>,
): Pick<StructNode, "decode" | "genDecode" | "recordDefaults"> {
  let bits: readonly PresenceBit[] | undefined;
  function record(message: object, bytes: Uint8Array, start: number): object {
    // In a recursive type, the widths of the fields are known only after the build.
    bits ??= presenceBitsOf(fields).filter(({ name }) => defaulted.has(name));
    let filled: string[] | undefined;
    for (const { name, offset } of bits) if (getBits(bytes, start, offset, 1) === 0) (filled ??= []).push(name);
    return filled === undefined ? message : withFilledDefaults(message, filled);
  }
  return {
    recordDefaults: recorderOf(defaulted),
    decode(from, head) {
      const start = from.pos;
      return record(decode(from, head) as object, from.bytes, start);
    },
    genDecode(g, head) {
      const start = g.newName();
      g.line(`const ${start}=p;`);
      const message = genDecode(g, head);
      return g.bind(`${g.external(record)}(${message},B,${start})`);
    },
  };
}

/** The position in its struct's bitmap of the bit that is set if an optional field is present. */
interface PresenceBit {
  readonly name: string;
  readonly offset: number;
}

function presenceBitsOf(fields: readonly Field[]): PresenceBit[] {
  let end = 0;
  return fields.map((field) => {
    const offset = end;
    end += headBitsOf(field);
    return { name: field.name, offset };
  });
}
