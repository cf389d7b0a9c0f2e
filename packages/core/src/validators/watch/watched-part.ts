/*
 * Replaces the method that runs a part of a schema, for as long as a validation needs that. No library has a hook there,
 * and Valibot's schemas cannot be copied. Afterwards the application's own parses cost what they did.
 */
// Tested in test/integration/validation/request-values.test.ts.
import { guardZod } from "@pipit/codec/internal";
import type { Fields } from "../../support/objects.ts";
import { getOrInsert } from "../../support/get-or-insert.ts";
import { describeRun, type PartRun, type Region, regionInside } from "./running-parts.ts";

/** What a part passes on to the parts inside it. */
export type Context = { watch?: object | undefined; readonly issues?: unknown[]; readonly async?: boolean };
/** The method that runs a part. */
export type Run = (this: unknown, input: Fields, context: Context) => unknown;

/** How a validation wraps the parts of its schema. */
export interface Wrapping {
  /** Whether the schema runs with the wrappers of `guardZod`. Those are permanent, so they must be the inner ones. */
  readonly isGuarded: boolean;
  /** @param original the part's method, or undefined for its current `parse` */
  wrap(part: WatchedPart, original: Run | undefined): Run;
}

/** What the run of a watched part counts, beside the parts inside it. */
export const stepsPerRun = 4;

const parts = /* @__PURE__ */ new WeakMap<object, WatchedPart>();

/** Returns the one {@link WatchedPart} of a schema. */
export function watchedPartOf(schema: object): WatchedPart {
  return getOrInsert(parts, schema, () => new WatchedPart(schema));
}

/** A {@link Region} whose ends are wrapped while a validation has opened it. */
export class Inside {
  readonly steps: number;
  readonly ends: readonly WatchedPart[];
  /** The last validation that has opened it. */
  openedBy: object | undefined;

  constructor({ steps, ends }: Region) {
    this.steps = steps;
    this.ends = ends.map(watchedPartOf);
  }
}

/** A watched part of a schema. Its method is wrapped while any validation holds it. */
export class WatchedPart {
  readonly schema: object;
  readonly is: PartRun;
  #inside: Inside | undefined;
  #holders = 0;
  #isGuarded = false;
  #original: Run | undefined;
  #wrapper: Run | undefined;
  #followsParse = false;

  constructor(schema: object) {
    this.schema = schema;
    this.is = describeRun(schema);
  }

  get inside(): Inside {
    return (this.#inside ??= new Inside(regionInside(this.schema)));
  }

  hold(wrapping: Wrapping): void {
    const { isGuarded } = wrapping;
    if (isGuarded && !this.#isGuarded) guardZod(this.schema);
    this.#isGuarded ||= isGuarded;
    if (this.#holders++ > 0) return;
    const { owner, method, library } = this.is;
    const original = owner[method] as Run;
    if (original !== this.#original) {
      // Zod 4 replaces `parse` with a faster one in its first run, and `run` with it if they are the same.
      this.#followsParse = library === "zod4" && original === owner["parse"];
      this.#original = original;
      this.#wrapper = wrapping.wrap(this, this.#followsParse ? undefined : original);
    }
    owner[method] = this.#wrapper;
  }

  release(): void {
    const { owner, method } = this.is;
    if (--this.#holders === 0 && owner[method] === this.#wrapper)
      owner[method] = this.#followsParse ? owner["parse"] : this.#original;
  }
}
