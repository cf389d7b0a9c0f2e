/** Which versioned codecs may return other values than they have stored. Tested in test/migrated.test.ts. */
import type { Checks } from "../kinds/checked.ts";
import { isSelectingZod } from "../zod/zod-is-sync.ts";

/** All installed copies of this package share the key. It is no member of `VersionedCodec`, which users implement. */
const transformsKey: symbol = /* @__PURE__ */ Symbol.for("@pipit/codec.mayTransform");

/** Whether a codec is `checked` by a validator that is not known to leave its own output unchanged. */
export function hasTransformingValidator(codec: object): boolean {
  const checks = (codec as { readonly "~checks"?: Checks })["~checks"];
  return checks !== undefined && !checks.schemas.every(isSelectingZod);
}

/** Records on a versioned codec how to find out whether a value passes such a validator in `decode`. */
export function withTransforms<C extends object>(codec: C, test: () => boolean): C {
  return Object.defineProperty(codec, transformsKey, { value: test });
}

/** Whether a value may pass such a validator in the `decode` of a versioned codec. */
export function mayTransform(codec: object): boolean {
  return (codec as Record<symbol, (() => boolean) | undefined>)[transformsKey]?.() === true;
}
