/** Stores constant defaults, so that a record keeps its value when the program changes the default. */
import { isCodecError } from "../bytes/codec-error.ts";
import { Writer } from "../bytes/writer.ts";
import { withPlan } from "../engine/codec.ts";
import { interpretEncode } from "../engine/interpreter.ts";
import type { Field } from "../engine/members.ts";
import type { Node } from "../engine/node.ts";
import { nodesOf, planOf } from "../engine/plan.ts";
import { typeGraphOf } from "../engine/schema.ts";
import type { CodecOf, Types } from "../engine/types.ts";
import type { StructNode } from "../kinds/struct.ts";

/** Returns an encoder that writes constant defaults in place of absent fields. The zero of `implicit` never changes. */
export function writingConstantDefaults(codec: CodecOf<Types>): Pick<CodecOf<Types>, "encode"> {
  const constants = new Set<Field["makeDefault"]>();
  const computed = new Set<Field["makeDefault"]>();
  for (const [field, makeDefault] of typeGraphOf(codec)?.defaults ?? [])
    if (!field.implicit) (makeDefault.isConstant ? constants : computed).add(makeDefault);
  if (constants.size === 0) return codec;

  const plan = planOf(codec["~def"]);
  for (const field of fieldsIn(plan.node)) {
    if (!constants.has(field.makeDefault)) continue;
    // A default that omits a computed field would be stored without it, and give another value at each read.
    const mustBeComplete = fieldsIn(field.node).some(({ makeDefault }) => computed.has(makeDefault));
    // Set before the trial, so that the trial fails for a recursive default that omits itself.
    field.writesDefault = true;
    field.writesDefault = canEncodeDefault(field, mustBeComplete);
  }
  const encoder = withPlan<CodecOf<Types>>(codec["~def"], plan);
  return {
    encode(value, options) {
      // As in the `encode` of a `checked` codec, this getter throws if the codec lacks a field of its validator.
      Reflect.get(codec, "~checks");
      return encoder.encode(value, options);
    },
  };
}

/** The fields of a type, at any depth. */
function fieldsIn(root: Node): Field[] {
  return [...nodesOf(root)].flatMap((node) => (node as Partial<StructNode>).fields ?? []);
}

/**
 * Whether the field's default is a value of its type, unlike `Infinity` for a `u32`.
 *
 * @param mustBeComplete whether the default must also have the form of a decoded value, with every field that has a default
 */
function canEncodeDefault({ node, makeDefault }: Field, mustBeComplete: boolean): boolean {
  const value = makeDefault?.();
  try {
    interpretEncode({ node, hasText: true }, new Writer(), value, mustBeComplete);
    return value !== undefined;
  } catch (error) {
    if (isCodecError(error)) return false;
    throw error;
  }
}
