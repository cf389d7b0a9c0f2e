/** One reading of the file. */
export interface MeasurementRow {
  /** From 1, as editors count. */
  readonly line: number;
  /** Undefined if the file only numbers its samples. */
  readonly time: Date | undefined;
  /** How far the zone of `time` is ahead of UTC; undefined if the file names no zone. */
  readonly offsetMinutes?: number | undefined;
  /** Empty if the file names no station. */
  readonly station: string;
  /** Empty if the file names no characteristic. */
  readonly characteristic: string;
  /** The label in the column `sample` or `subgroup`. */
  readonly sample?: string | undefined;
  readonly value: number;
  /** Unit of the value; undefined if the file does not say it. */
  readonly unit?: string | undefined;
}

type Labels = Omit<MeasurementRow, "line" | "value">;

/** Stores readings in typed arrays, at 16 bytes each. Consecutive readings with the same time and labels share them. */
export class ReadingColumns {
  readonly #lines: Uint32Array;
  readonly #values: Float64Array;
  readonly #labelIndices: Uint32Array;
  readonly #labels: Labels[] = [];
  #length = 0;

  constructor(capacity: number) {
    this.#lines = new Uint32Array(capacity);
    this.#values = new Float64Array(capacity);
    this.#labelIndices = new Uint32Array(capacity);
  }

  get length(): number {
    return this.#length;
  }

  add({ line, value, time, offsetMinutes, station, characteristic, sample, unit }: MeasurementRow): void {
    if (this.#length === this.#values.length) throw new RangeError("More readings than the capacity allows");
    const last = this.#labels.at(-1);
    const isSame =
      last?.station === station &&
      last.characteristic === characteristic &&
      last.sample === sample &&
      last.unit === unit &&
      last.offsetMinutes === offsetMinutes &&
      last.time?.getTime() === time?.getTime();
    if (!isSame) this.#labels.push({ time, offsetMinutes, station, characteristic, sample, unit });
    const position = this.#length++;
    this.#lines[position] = line;
    this.#values[position] = value;
    this.#labelIndices[position] = this.#labels.length - 1;
  }

  /** Corrects the time of a reading, and of the consecutive readings that share its time and labels. */
  setTime(position: number, time: Date): void {
    const index = this.#labelIndices[position] as number;
    this.#labels[index] = { ...(this.#labels[index] as Labels), time };
  }

  row(position: number): MeasurementRow {
    const { time, offsetMinutes, station, characteristic, sample, unit } = this.#labels[
      this.#labelIndices[position] as number
    ] as Labels;
    const line = this.#lines[position] as number;
    return {
      line,
      time,
      offsetMinutes,
      station,
      characteristic,
      sample,
      value: this.#values[position] as number,
      unit,
    };
  }
}
