/**
 * Keeps an absent field absent although it decodes to a default, by the rule of proto2. Decoders record the fields that
 * they fill in, and encoders omit those that still have the default of the `.thrift`.
 */
import { isFilledDefault } from "@pipit/codec/internal";
import { isSameValue } from "@pipit/formats/internal";
import { valueIfValid } from "./default-maker.ts";
import type { MemberPlan } from "./plan.ts";

/**
 * Creates the {@link MemberPlan.isUnset} of the field `name`.
 *
 * @param makeDefault creates the contract's default. If that differs from the file's, it must be sent
 * @param makeFileDefault creates the file's default, which peers give to an absent field
 */
export function unsetTester(
  name: string,
  makeDefault: () => unknown,
  makeFileDefault: () => unknown,
): MemberPlan["isUnset"] {
  // Created at first use, when the plans of recursive types are complete.
  let fileDefault: { readonly value: unknown } | undefined;
  return (struct, value) => {
    if (value !== undefined && !isFilledDefault(struct, name)) return false;
    fileDefault ??= { value: valueIfValid(makeFileDefault) };
    return isSameValue(value === undefined ? makeDefault() : value, fileDefault.value);
  };
}
