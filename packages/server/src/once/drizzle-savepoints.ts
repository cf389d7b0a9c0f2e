const statement = /^(release |rollback to )?savepoint (sp\d+)$/;

/**
 * Follows the nested transactions inside one of Drizzle's. Drizzle names their savepoints by depth, so two that overlap
 * share a name, and the rollback of one undoes the wrong writes. Knex runs its nested transactions one after another.
 *
 * Nesting twice through the outer transaction object repeats a name too, and is correct. So only a savepoint statement
 * that is sent while another query runs proves an overlap.
 */
export class DrizzleSavepoints {
  /** Whether a nested transaction was rolled back after it had overlapped with another. */
  hasAmbiguousRollback = false;
  readonly #open = new Map<string, { count: number; hasOverlapped: boolean }>();
  #runningQueries = 0;

  /** @param result what `query` has returned for the statement */
  record(text: string, result: unknown): void {
    if (!(result instanceof Promise)) return;
    const isConcurrent = this.#runningQueries++ > 0;
    const onSettled = (): number => this.#runningQueries--;
    void result.then(onSettled, onSettled);
    const [, ending, name] = statement.exec(text) ?? [];
    if (name === undefined) return;
    const open = this.#open.get(name) ?? { count: 0, hasOverlapped: false };
    if (ending === undefined) open.count++;
    open.hasOverlapped ||= open.count > 1 && isConcurrent;
    if (ending !== undefined) open.count--;
    this.hasAmbiguousRollback ||= open.hasOverlapped && ending === "rollback to ";
    if (open.count > 0) this.#open.set(name, open);
    else this.#open.delete(name);
  }
}
