/*
 * Zod starts the asynchronous refinements of all members of a collection at once, and each holds about a kilobyte until
 * it settles. So once they may take about a fifth of the heap, Zod gets a placeholder for each further member,
 * and a promise that keeps the collection waiting. The postponed members are validated in batches, and their outputs
 * replace the placeholders. That is slower, and can change the order of a set, map or record, so it starts only then.
 */
import type { IssueLimit } from "./limit-issues.ts";
import type { ZodInternals, ZodIssue, ZodPayload, ZodRunContext } from "./zod-internals.ts";

/**
 * Members are postponed after one member, promise or issue for this many bytes of the heap's limit, counted across nested
 * collections. Most of the heap must stay free: the placeholders of a full request take 300 MB.
 */
const heapBytesPerLoad = 4096;

/** The load of each later batch. Its promises are collected while they are young, which halves the time. */
const batchLoad = 2000;

/** Adds members or issues to the current batch of a validation. Returns whether the batch is complete. */
export function addLoad({ batch }: ZodRunContext, count: number): boolean {
  if (batch === undefined) return false;
  batch.loadLeft ??= batch.heapLimitBytes / heapBytesPerLoad;
  return (batch.loadLeft -= count) <= 0;
}

/**
 * Takes the place of a postponed member in a collection's output. It is also the member's result for now, because a tuple
 * or map may hold all results until its end.
 */
class Placeholder {
  readonly schema: ZodInternals;
  /** The member's input, and later its output. */
  content: unknown;

  constructor(schema: ZodInternals, content: unknown) {
    this.schema = schema;
    this.content = content;
  }

  get value(): this {
    return this;
  }

  get issues(): ZodIssue[] {
    return [];
  }
}

/** The postponed members of one run of a collection. */
export class Backlog {
  /** The result of the last member that Zod has started. It settles only after all postponed members. */
  readonly result: Promise<ZodPayload>;
  readonly #members: Placeholder[] = [];
  /** The paths of each invalid member's issues. Their first key is known only from the output. */
  readonly #paths = new Map<unknown, PropertyKey[][]>();

  constructor(last: Promise<ZodPayload>, context: ZodRunContext, limit: IssueLimit) {
    this.result = last.then((payload) => this.#validate(context, limit).then(() => payload));
  }

  /** Postpones a member, and returns the result that Zod gets for now. */
  add(schema: ZodInternals, { value }: ZodPayload): ZodPayload {
    const member = new Placeholder(schema, value);
    this.#members.push(member);
    return member;
  }

  /** Replaces the placeholders in the collection's finished output. Their members come last, as they have settled last. */
  fill(output: unknown): void {
    if (Array.isArray(output)) {
      output.forEach((item, index) => (output[index] = this.#outputOf(item, index)));
    } else if (output instanceof Set) {
      for (const item of output)
        if (item instanceof Placeholder && output.delete(item)) output.add(this.#outputOf(item));
    } else if (output instanceof Map) {
      for (const [given, value] of output) {
        if (!(given instanceof Placeholder || value instanceof Placeholder)) continue;
        const key = given instanceof Placeholder ? given.content : given;
        output.delete(given);
        output.set(this.#outputOf(given, key), this.#outputOf(value, key));
      }
    } else {
      const fields = output as Record<string, unknown>;
      for (const key of Object.keys(fields)) {
        const value = fields[key];
        if (value instanceof Placeholder && Reflect.deleteProperty(fields, key))
          fields[key] = this.#outputOf(value, key);
      }
    }
  }

  #outputOf(member: unknown, key?: unknown): unknown {
    if (!(member instanceof Placeholder)) return member;
    const keys = typeof key === "string" || typeof key === "number" ? [key] : [];
    for (const path of this.#paths.get(member) ?? []) path.splice(0, 1, ...keys);
    return member.content;
  }

  async #validate(context: ZodRunContext, limit: IssueLimit): Promise<void> {
    const members = this.#members;
    let started = 0;
    let settled = 0;
    while (started < members.length && !limit.enforce()) {
      const batch: ReturnType<ZodInternals["run"]>[] = [];
      if (context.batch !== undefined) context.batch.loadLeft = batchLoad;
      do {
        const { schema, content } = members[started++] as Placeholder;
        batch.push(schema.run({ value: content, issues: [] }, context));
      } while (started < members.length && !addLoad(context, 1));
      // oxlint-disable-next-line await-thenable -- only some members may return a promise
      for (const result of await Promise.all(batch)) this.#settle(members[settled++] as Placeholder, result, limit);
    }
  }

  #settle(member: Placeholder, { value, issues }: ZodPayload, limit: IssueLimit): void {
    member.content = value;
    if (issues.length === 0 || limit.enforce()) return;
    const paths = issues.map(({ path = [] }): PropertyKey[] => ["", ...path]);
    this.#paths.set(member, paths);
    for (const [index, path] of paths.entries()) limit.issues.push({ ...issues[index], path });
  }
}
