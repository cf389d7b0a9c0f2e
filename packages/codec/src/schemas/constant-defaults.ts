/** Stores constant defaults, so that a record keeps its value when the program changes the default. */
import { isCodecError } from "../bytes/codec-error.ts";
import { Writer } from "../bytes/writer.ts";
import { withPlan } from "../engine/codec.ts";
import { interpretEncode } from "../engine/interpreter.ts";
import type { Field } from "../engine/members.ts";
import { nodesOf, planOf } from "../engine/plan.ts";
import { typeGraphOf } from "../engine/schema.ts";
import type { CodecOf, Types } from "../engine/types.ts";
import type { StructNode } from "../kinds/struct.ts";

/** Returns an encoder that writes constant defaults in place of absent fields. The zero of `implicit` never changes. */
export function writingConstantDefaults(codec: CodecOf<Types>): Pick<CodecOf<Types>, "encode"> {
  const constants = new Set<Field["makeDefault"]>();
  for (const [field, makeDefault] of typeGraphOf(codec)?.defaults ?? [])
    if (makeDefault.isConstant && !field.implicit) constants.add(makeDefault);
  if (constants.size === 0) return codec;

  const plan = planOf(codec["~def"]);
  for (const node of nodesOf(plan.node)) {
    for (const field of (node as Partial<StructNode>).fields ?? [])
      field.writesDefault = constants.has(field.makeDefault) && isDefaultInType(field);
  }
  return withPlan(codec["~def"], plan);
}

/** Whether decoding could return the field's default, unlike `Infinity` for a `u32`. */
function isDefaultInType({ node, makeDefault }: Field): boolean {
  const value = makeDefault?.();
  try {
    interpretEncode({ node, hasText: true }, new Writer(), value, true);
    return value !== undefined;
  } catch (error) {
    if (isCodecError(error)) return false;
    throw error;
  }
}
