import type { MeasurementRow, ReadingColumns } from "./reading-columns.ts";

type Callback<T> = (row: MeasurementRow, index: number) => T;

/**
 * A list of readings, with the methods of a read-only array. It holds only their positions in {@link ReadingColumns}, and creates a row
 * object on each access, because the 25 million readings that fit into a file would not fit into the heap as objects.
 */
export class Readings {
  readonly length: number;
  readonly #columns: ReadingColumns;
  /** Shared between slices. This list has `length` elements from `#start`. */
  readonly #positions: Uint32Array;
  readonly #start: number;

  private constructor(columns: ReadingColumns, positions: Uint32Array, start = 0, length = positions.length) {
    this.#columns = columns;
    this.#positions = positions;
    this.#start = start;
    this.length = length;
  }

  static of(columns: ReadingColumns): Readings {
    return new Readings(
      columns,
      new Uint32Array(columns.length).map((_, index) => index),
    );
  }

  at(index: number): MeasurementRow | undefined {
    if (index >= this.length || index < -this.length) return undefined;
    return this.#row(index < 0 ? index + this.length : index);
  }

  *[Symbol.iterator](): Generator<MeasurementRow> {
    for (let index = 0; index < this.length; index++) yield this.#row(index);
  }

  find(holds: Callback<boolean>): MeasurementRow | undefined {
    for (let index = 0; index < this.length; index++) {
      const row = this.#row(index);
      if (holds(row, index)) return row;
    }
    return undefined;
  }

  some(holds: Callback<boolean>): boolean {
    return this.find(holds) !== undefined;
  }

  every(holds: Callback<boolean>): boolean {
    return !this.some((row, index) => !holds(row, index));
  }

  map<T>(convert: Callback<T>): T[] {
    const results: T[] = [];
    for (let index = 0; index < this.length; index++) results.push(convert(this.#row(index), index));
    return results;
  }

  filter(holds: Callback<boolean>): Readings {
    if (this.every(holds)) return this;
    return new Readings(
      this.#columns,
      this.#own().filter((_, index) => holds(this.#row(index), index)),
    );
  }

  /** `start` and `end` must not be negative. */
  slice(start: number, end = this.length): Readings {
    return new Readings(
      this.#columns,
      this.#positions,
      this.#start + start,
      Math.max(0, Math.min(end, this.length) - start),
    );
  }

  toSorted(compare: (a: MeasurementRow, b: MeasurementRow) => number): Readings {
    const columns = this.#columns;
    return new Readings(
      columns,
      this.#own().toSorted((a, b) => compare(columns.row(a), columns.row(b))),
    );
  }

  /** Groups the readings by a key, in the order of their first appearance. */
  groupBy(keyOf: (row: MeasurementRow) => string | number): Readings[] {
    if (this.length === 0) return [];
    const firstKey = keyOf(this.#row(0));
    if (this.every((row) => keyOf(row) === firstKey)) return [this];
    const groups = new Map<string | number, number[]>();
    for (const position of this.#own()) {
      const key = keyOf(this.#columns.row(position));
      const group = groups.get(key);
      if (group === undefined) groups.set(key, [position]);
      else group.push(position);
    }
    const positions = new Uint32Array(this.length);
    let end = 0;
    return Array.from(groups.values(), (group) => {
      positions.set(group, end);
      end += group.length;
      return new Readings(this.#columns, positions, end - group.length, group.length);
    });
  }

  /** Joins lists that were taken from this list. */
  joinParts(parts: readonly Readings[]): Readings {
    const positions = new Uint32Array(parts.reduce((sum, { length }) => sum + length, 0));
    let end = 0;
    for (const part of parts) {
      positions.set(part.#own(), end);
      end += part.length;
    }
    return new Readings(this.#columns, positions);
  }

  #own(): Uint32Array {
    return this.#positions.subarray(this.#start, this.#start + this.length);
  }

  #row(index: number): MeasurementRow {
    return this.#columns.row(this.#positions[this.#start + index] as number);
  }
}
