// Tested in test/integration/validation/entity-requests.test.ts.
import { CodecError } from "@pipit/codec";

/** Returns the bytes or the text of a message. */
type Encode = () => ArrayLike<unknown>;

/**
 * Refuses a request whose entities give one message by their own fields, and another by their `toJSON`. A third party
 * must not get a field that `toJSON` masks, and a backend must not store the mask, so only the caller can choose.
 * There is nothing to choose if the fields cannot be encoded.
 *
 * @throws CodecError
 */
export function assertSameMessage(byFields: Encode, byToJson: Encode): void {
  let real: ArrayLike<unknown> | undefined;
  try {
    if (isSame((real = byFields()), byToJson())) return;
  } catch {
    if (real === undefined) return;
  }
  throw new CodecError(
    "type",
    "the toJSON of an object in the request hides or changes a field. Pass a plain copy to send the real values, " +
      "or that method's result if it fits the contract",
  );
}

function isSame(a: ArrayLike<unknown>, b: ArrayLike<unknown>): boolean {
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return a.length === b.length;
}
