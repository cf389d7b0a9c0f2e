import { describeValue } from "../support/describe-value.ts";

/** Returns `text` if it is a well-formed routing tag. A malformed tag from a peer counts as absent. */
export function parseTag(text: unknown): string | undefined {
  return typeof text === "string" && /^[\w.-]{1,64}$/.test(text) ? text : undefined;
}

/**
 * Validates a routing tag that a user has set. Returns undefined for the empty string, which means untagged.
 *
 * @param what the start of the error message, such as `Option tag`
 * @throws TypeError if the tag is malformed
 */
export function checkedTag(what: string, tag: string | undefined): string | undefined {
  if (tag === undefined || tag === "") return undefined;
  if (parseTag(tag) !== undefined) return tag;
  throw new TypeError(`${what}: expected 1 to 64 of A-Z a-z 0-9 _ . -, got ${describeValue(tag)}`);
}
