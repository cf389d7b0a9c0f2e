const statement = /^(release |rollback to )?savepoint (sp\d+)$/;

/**
 * Follows the nested transactions inside one of Drizzle's. Drizzle names their savepoints by depth, so two that overlap
 * share a name, and the rollback of one undoes the wrong writes. Knex runs its nested transactions one after another.
 */
export class DrizzleSavepoints {
  /** Whether a nested transaction was rolled back after it had overlapped with another. */
  hasAmbiguousRollback = false;
  readonly #open = new Map<string, { count: number; hasOverlapped: boolean }>();

  record(text: string): void {
    const [, ending, name] = statement.exec(text) ?? [];
    if (name === undefined) return;
    const open = this.#open.get(name) ?? { count: 0, hasOverlapped: false };
    open.count += ending === undefined ? 1 : -1;
    open.hasOverlapped ||= open.count > 1;
    this.hasAmbiguousRollback ||= open.hasOverlapped && ending === "rollback to ";
    if (open.count > 0) this.#open.set(name, open);
    else this.#open.delete(name);
  }
}
