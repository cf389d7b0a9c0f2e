const barWidth = 30;

/** Starts a progress bar, unless the work is too short to need one. */
export function progressIfLong(total: number, unit: string): Progress | undefined {
  return total < 20_000 ? undefined : new Progress(total, unit);
}

/** A progress bar. Where the output is not a terminal, a few lines of text instead. */
export class Progress {
  readonly #total: number;
  readonly #unit: string;
  readonly #out: NodeJS.WriteStream;
  #done = 0;
  #drawn = -1;

  constructor(total: number, unit: string, out: NodeJS.WriteStream = process.stdout) {
    this.#total = total;
    this.#unit = unit;
    this.#out = out;
  }

  advance(by = 1): void {
    this.#done += by;
    const steps = this.#out.isTTY ? 200 : 4;
    const step = Math.floor((this.#done * steps) / this.#total);
    if (step === this.#drawn) return;
    this.#drawn = step;
    this.#draw();
  }

  advanceTo(done: number): void {
    this.advance(done - this.#done);
  }

  /** Writes a line above the bar. */
  note(line: string): void {
    this.#out.write(this.#out.isTTY ? `\r\x1b[K${line}\n` : `${line}\n`);
    if (this.#out.isTTY) this.#draw();
  }

  end(): void {
    if (this.#out.isTTY) this.#out.write("\n");
  }

  #draw(): void {
    const filled = Math.round((this.#done / this.#total) * barWidth);
    const bar = "█".repeat(filled) + "░".repeat(barWidth - filled);
    const text = `${bar} ${this.#done} of ${this.#total} ${this.#unit}`;
    this.#out.write(this.#out.isTTY ? `\r\x1b[K${text}` : `${text}\n`);
  }
}
