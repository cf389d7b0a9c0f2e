import type { JournalLine } from "./look.ts";

/** Lines that a page shows. */
const maxLines = 40;

/** What happened, the newest first. */
export class Journal {
  readonly #lines: JournalLine[] = [];

  get lines(): readonly JournalLine[] {
    return this.#lines;
  }

  add(text: string): void {
    this.#lines.unshift({ atMs: Date.now(), text });
    this.#lines.length = Math.min(this.#lines.length, maxLines);
  }
}
