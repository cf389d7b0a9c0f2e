// Tested in packages/codec/test/migrated.test.ts.
/** Finds out whether a converted record could pass two validators that transform it. */
import type { Checks } from "../kinds/checked.ts";
import { lacksTransforms } from "../validators/libraries/zod-is-sync.ts";

/** All installed copies of this package share the key. It is no member of `VersionedCodec`, which users implement. */
const versionsKey: symbol = /* @__PURE__ */ Symbol.for("@pipit/codec.versionCodecs");

interface WithChecks {
  readonly "~checks": Checks;
}

/** Records on a versioned codec the plain codecs of the versions that it reads. The first is the one that it writes. */
export function withVersions<C extends object>(codec: C, versions: readonly object[]): C {
  return Object.defineProperty(codec, versionsKey, { value: versions });
}

/** Returns what {@link withVersions} recorded. */
export function versionCodecsOf(codec: object): readonly object[] {
  return (codec as Record<symbol, readonly object[] | undefined>)[versionsKey] ?? [];
}

/** Whether a value that `other` has decoded may be transformed, and may be again by the version that `codec` writes. */
export function mayTransformTwice(codec: object, other: object): boolean {
  const written = versionCodecsOf(codec).slice(0, 1).filter(isChecked);
  const earlier = versionCodecsOf(other).filter(isChecked);
  // Reading `~checks` runs a validator's getters, which may refer to later declarations, so it comes last.
  return earlier.length > 0 && written.some(mayTransform) && earlier.some(mayTransform);
}

function isChecked(codec: object): codec is WithChecks {
  return "~checks" in codec;
}

function mayTransform(codec: WithChecks): boolean {
  return !codec["~checks"].schemas.every(lacksTransforms);
}
