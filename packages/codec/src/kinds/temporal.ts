import type { TemporalType } from "../bytes/leaf-type.ts";
import { describeValue } from "../bytes/codec-error.ts";
import {
  readTemporal,
  type TemporalClass,
  temporalText,
  temporalTypeOf,
  type TemporalValue,
} from "../bytes/temporal.ts";
import { converted } from "../engine/converted.ts";
import type { CodecFor } from "../engine/types.ts";
import { string } from "./scalars.ts";

/**
 * A value of one of Temporal's classes, as in `temporal(Temporal.PlainDate)`. It has the bytes and the fingerprint of a
 * `string` with its ISO text, so either type reads what the other has written. Decoding needs the global `Temporal`.
 *
 * @throws TypeError for another class
 */
export function temporal<T extends TemporalValue>(type: TemporalClass<T>): CodecFor<T> {
  const name = temporalTypeOf(type);
  if (name === undefined)
    throw new TypeError(`temporal takes a class such as Temporal.Instant, got ${describeValue(type)}`);
  return temporalLeaf(name);
}

/** The codec of the Temporal class with this name. */
export function temporalLeaf<T>(type: TemporalType): CodecFor<T> {
  return converted(string, {
    send: (value) => temporalText(type, value),
    receive: (text) => readTemporal(type, text),
    describe: () => type,
    kind: type,
  });
}
