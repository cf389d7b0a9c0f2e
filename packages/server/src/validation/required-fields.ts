/*
 * A reply is validated as its receiver would see it, without the getters of an entity, such as Mongoose's `id`. Reading
 * the entity itself would bypass a `toJSON` that masks secrets. So only the fields that the schema reports as issues,
 * and that the encoded copy lacks, are read from the entity.
 */
import type { StandardIssue } from "@pipit/codec";
import { describeIssues } from "@pipit/core/internal";
import { EntityCopy } from "./entity-copy.ts";
import { isObject } from "./same-value.ts";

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
 */
export function withRequiredFields(message: unknown, accept: (message: unknown) => unknown): unknown {
  let completion: Completion | undefined;
  for (let round = 0; ; round++) {
    try {
      return accept(completion === undefined ? message : completion.root.build());
    } catch (error) {
      if (!(error instanceof IssuesError)) throw error;
      if (round === maxRounds) throw new RangeError(`The schema requires getters nested deeper than ${maxRounds}`);
      completion ??= new Completion(message);
      if (!completion.addFields(error.issues())) throw error;
    }
  }
}

type Path = readonly unknown[];

/** An issue with its path from the root of the message. For a union, `members` has the issues of each member. */
interface Issue {
  readonly path: Path;
  readonly members: readonly (readonly Issue[])[];
}

/** The fields that were added for a whole schema, or for one member of a union. */
class Attempt {
  readonly added: [owner: EntityCopy, key: unknown][] = [];
  /** For each value under a union: the indexes of the members that may still match, and the attempt at the first. */
  readonly unions = new Map<EntityCopy, { readonly candidates: number[]; readonly attempt: Attempt }>();

  undo(): void {
    for (const [owner, key] of this.added.splice(0)) owner.remove(key);
    for (const { attempt } of this.unions.values()) attempt.undo();
    this.unions.clear();
  }
}

/** Completes one message, over several validations. */
class Completion {
  readonly root: EntityCopy;
  readonly #attempt = new Attempt();
  #fields = 0;

  constructor(message: unknown) {
    this.root = new EntityCopy(message);
  }

  /** Adds the missing fields that `issues` name. Returns whether the message is worth validating again. */
  addFields(issues: readonly StandardIssue[]): boolean {
    return this.#resolveAll(normalized(issues, []), this.#attempt);
  }

  #resolveAll(issues: readonly Issue[], attempt: Attempt): boolean {
    return issues.map((issue) => this.#resolve(issue, attempt)).includes(true);
  }

  #resolve({ path, members }: Issue, attempt: Attempt): boolean {
    let copy = this.root;
    for (const key of path) {
      const member = copy.member(key);
      if (member === undefined) return this.#add(copy, key, attempt);
      copy = member;
    }
    return members.length > 0 && this.#resolveUnion(copy, members, attempt);
  }

  #add(owner: EntityCopy, key: unknown, attempt: Attempt): boolean {
    if (!owner.add(key)) return false;
    if (++this.#fields > maxFields) throw new RangeError(`The schema requires more than ${maxFields} getters`);
    attempt.added.push([owner, key]);
    return true;
  }

  /** Tries one member at a time, from the one that lacks least, so no hidden field is read only to match another. */
  #resolveUnion(copy: EntityCopy, members: Issue["members"], parent: Attempt): boolean {
    const issuesOf = (index: number | undefined): readonly Issue[] => members[index ?? -1] ?? [];
    const union = parent.unions.get(copy) ?? {
      candidates: [...members.keys()].sort((a, b) => countOf(issuesOf(a)) - countOf(issuesOf(b))),
      attempt: new Attempt(),
    };
    parent.unions.set(copy, union);
    const { candidates, attempt } = union;
    if (this.#resolveAll(issuesOf(candidates[0]), attempt)) return true;
    attempt.undo();
    candidates.shift();
    return candidates.length > 0;
  }
}

/** The number of issues, where a union counts as its best member. */
function countOf(issues: readonly Issue[]): number {
  return issues.reduce((sum, { members }) => sum + (members.length === 0 ? 1 : Math.min(...members.map(countOf))), 0);
}

/** Standard Schema does not describe the members of a union, but Zod does. */
interface ZodIssue extends StandardIssue {
  readonly code?: unknown;
  /** Zod 4, with paths from the union. */
  readonly errors?: readonly (readonly StandardIssue[])[];
  /** Zod 3, with paths from the root. */
  readonly unionErrors?: readonly { readonly issues: readonly StandardIssue[] }[];
}

function normalized(issues: readonly ZodIssue[], base: Path): Issue[] {
  return Array.from(issues, (issue) => {
    const path = [...base, ...Array.from(issue.path ?? [], (step) => (isObject(step) ? step.key : step))];
    if (issue.code !== "invalid_union") return { path, members: [] };
    const members =
      issue.errors?.map((member) => normalized(member, path)) ??
      issue.unionErrors?.map((member) => normalized(member.issues, []));
    return { path, members: members ?? [] };
  });
}
