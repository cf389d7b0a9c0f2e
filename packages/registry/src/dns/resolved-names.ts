/** Maximum number of names that are remembered. A watched name is set again with each lookup. */
const maxNames = 10_000;

/** The search domains in which a registry's DNS names have resolved. They outlast a watch, as between calls of `list`. */
export class ResolvedNames {
  /** Fully qualified names by name, least recently resolved first. */
  readonly #fullNames = new Map<string, string>();

  /** Records that `name` has records as `fullName`. */
  set(name: string, fullName: string): void {
    this.#fullNames.delete(name);
    this.#fullNames.set(name, fullName);
    if (this.#fullNames.size <= maxNames) return;
    const [oldest = ""] = this.#fullNames.keys();
    this.#fullNames.delete(oldest);
  }

  /** Returns the expansions of `name`, without those that follow the one that has resolved before. */
  limit(name: string, fullNames: readonly string[]): readonly string[] {
    const index = fullNames.indexOf(this.#fullNames.get(name) ?? "");
    return index === -1 ? fullNames : fullNames.slice(0, index + 1);
  }
}
