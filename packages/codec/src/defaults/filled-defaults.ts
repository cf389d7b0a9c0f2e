/**
 * Records which fields of a decoded message were absent, and got their default. The encoders of IDLs omit them again.
 * Tested in packages/cli/test/idl/generate-defaults.test.ts.
 */
import { chargeMemory, objectWords } from "../bytes/decoded-size.ts";

/** Makes the constructor of a subclass add its private fields to an existing object. */
// oxlint-disable-next-line typescript/no-extraneous-class -- a base class
class Existing {
  constructor(object: object) {
    // oxlint-disable-next-line no-constructor-return -- the result becomes the subclass's `this`
    return object;
  }
}

/** A private field is as invisible as an entry of a `WeakMap`, which becomes very slow with millions of keys. */
class WithFilledDefaults extends Existing {
  readonly #names: readonly string[];

  constructor(message: object, names: readonly string[]) {
    super(message);
    this.#names = names;
  }

  static namesOf(message: object): readonly string[] | undefined {
    return #names in message ? message.#names : undefined;
  }
}

/** Records that a decoder has filled in the fields `names` of a new message. Returns the message. */
export function withFilledDefaults(message: object, names: readonly string[]): object {
  chargeMemory(2 * objectWords + names.length);
  // The copy has no spare capacity.
  return new WithFilledDefaults(message, names.slice());
}

/** Whether a decoder has filled in the field `name` of a message. The program may have changed its value since. */
export function isFilledDefault(message: object, name: string): boolean {
  return WithFilledDefaults.namesOf(message)?.includes(name) === true;
}

/** Gives a new copy of a message the original's record of filled defaults, if it has one. */
export function copyFilledDefaults(original: object, copy: object): void {
  const names = WithFilledDefaults.namesOf(original);
  if (names !== undefined) new WithFilledDefaults(copy, names);
}
