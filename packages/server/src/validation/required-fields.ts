/*
 * A reply is validated as its receiver would see it, without the getters of an entity, such as Mongoose's `id`. Reading
 * the entity itself would bypass a `toJSON` that masks secrets. So only the fields that the schema always requires,
 * and that the encoded copy lacks, are read from the entity. `EntityCopy` decides which of them a `toJSON` withholds.
 * These rules are frozen (docs/decisions/0014-declare-do-not-infer.md).
 */
import type { StandardIssue } from "@pipit/codec";
import { describeIssues } from "@pipit/core/internal";
import { EntityCopy } from "./entity-copy.ts";
import { type MissingField, missingFields } from "./missing-fields.ts";
import { dataOf } from "./to-json.ts";

/** Bounds for a recursive schema whose getters form a cycle. Each level of nested getters takes one round. */
const maxRounds = 64;
const maxFields = 250_000;

/** A schema has rejected a message. */
export class IssuesError extends Error {
  /** Private, so that loggers do not print it: an issue may hold the whole message. */
  readonly #issues: readonly StandardIssue[];

  constructor(issues: readonly StandardIssue[]) {
    super(describeIssues(issues));
    this.#issues = issues;
  }

  issues(): readonly StandardIssue[] {
    return this.#issues;
  }
}

/**
 * Returns `accept(message)`. While that throws an {@link IssuesError} for fields that the message's entities have, tries
 * again with those fields. Does not change `message`.
 *
 * @param onRevealed called, once the message is accepted, with the name of each added field that a `toJSON` had omitted
 */
export function withRequiredFields(
  message: unknown,
  accept: (message: unknown) => unknown,
  onRevealed: (name: string) => void,
): unknown {
  let completion: Completion | undefined;
  for (;;) {
    try {
      const accepted = accept(completion === undefined ? message : completion.root.build());
      if (completion !== undefined) for (const name of completion.revealed) onRevealed(name);
      return accepted;
    } catch (error) {
      if (!(error instanceof IssuesError)) throw error;
      completion ??= new Completion(message);
      const missing = missingFields(error.issues(), completion.root);
      if (!completion.addFields(missing)) throw withRemedy(error, missing);
    }
  }
}

/** Completes one message, over several validations. */
class Completion {
  readonly root: EntityCopy;
  /** The names of the added fields that a `toJSON` had omitted. */
  readonly revealed = new Set<string>();
  #rounds = 0;
  #fields = 0;
  #hasRetriedUnchanged = false;

  constructor(message: unknown) {
    this.root = new EntityCopy(message);
  }

  /** Adds those of the `missing` fields that may be sent. Returns whether the message is worth validating again. */
  addFields(missing: readonly MissingField[]): boolean {
    const hasAdded =
      this.#addAll(missing.filter(({ isRequired }) => isRequired)) ||
      // Without a `toJSON` nothing is hidden, so a refinement or the closest member of a union gets what it names.
      this.#addAll(missing.filter(({ owner }) => !owner.isFiltered));
    if (hasAdded) {
      if (++this.#rounds > maxRounds)
        throw new RangeError(`The schema requires getters nested deeper than ${maxRounds}`);
      return true;
    }
    // The native encoder skips a `toJSON` that is not enumerable, so a copy may pass even without further fields.
    if (this.#hasRetriedUnchanged || !this.root.hasEntity) return false;
    this.#hasRetriedUnchanged = true;
    return true;
  }

  /** Returns whether it has added any field. */
  #addAll(fields: readonly MissingField[]): boolean {
    const before = this.#fields;
    for (const field of fields) {
      if (!field.owner.add(field.key)) continue;
      if (++this.#fields > maxFields) throw new RangeError(`The schema requires more than ${maxFields} getters`);
      if (field.owner.isFiltered && !repeatsVisibleId(field)) this.revealed.add(String(field.key));
    }
    return this.#fields > before;
  }
}

/** Whether an added field is Mongoose's `id`, which reveals nothing if `toJSON` shows the `_id`. */
function repeatsVisibleId({ owner, key }: MissingField): boolean {
  if (key !== "id") return false;
  const textOf = (name: string): string | undefined => {
    const data = dataOf(owner.member(name)?.build());
    return typeof data === "string" || typeof data === "number" ? String(data) : undefined;
  };
  const id = textOf("id");
  return id !== undefined && id === textOf("_id");
}

/** Explains a rejection whose cause may be a field that a `toJSON` hides. */
function withRemedy(error: IssuesError, missing: readonly MissingField[]): Error {
  const field = missing.find(({ isBehindToJson }) => isBehindToJson);
  if (field === undefined) return error;
  return new Error(
    `${error.message}. The result of toJSON lacks ${field.path}, which is read from the entity only if the schema ` +
      "always requires it, and no toJSON has masked it or changed its object. " +
      "To send it, return it from toJSON, or return a plain object from the handler",
  );
}
