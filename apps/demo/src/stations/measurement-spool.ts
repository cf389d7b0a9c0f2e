import { readFileSync, writeFileSync } from "node:fs";
import { deserialize, serialize } from "node:v8";
import type { MeasurementRow } from "../measurements/measurements-file.ts";
import type { MeasurementList } from "./file-source.ts";

/** A temporary file that hands measurements to the stations' process. Columns keep millions of readings small. */
interface Spool {
  /** The names to which `stations` and `characteristics` refer by index. */
  readonly names: readonly string[];
  readonly stations: Uint32Array;
  readonly characteristics: Uint32Array;
  readonly values: Float64Array;
  readonly times: Float64Array;
}

/** Writes the measurements that are to be sent, in order, for each characteristic. */
export function writeSpool(path: string, byCharacteristic: ReadonlyMap<string, readonly MeasurementRow[]>): void {
  const rows = [...byCharacteristic.values()].flat();
  const indices = new Map<string, number>();
  const indexOf = (name: string): number => indices.get(name) ?? indices.set(name, indices.size).size - 1;
  const spool: Spool = {
    stations: Uint32Array.from(rows, ({ station }) => indexOf(station)),
    characteristics: Uint32Array.from([...byCharacteristic].flatMap(([name, own]) => own.map(() => indexOf(name)))),
    values: Float64Array.from(rows, ({ value }) => value),
    times: Float64Array.from(rows, ({ time }) => time?.getTime() ?? 0),
    names: [...indices.keys()],
  };
  writeFileSync(path, serialize(spool));
}

/** Reads a file of {@link writeSpool}. A measurement's sequence number is its position in the file, from 1. */
export function readSpool(path: string): { measurements: MeasurementList; characteristics: string[] } {
  const { names, stations, characteristics, values, times } = deserialize(readFileSync(path)) as Spool;
  const nameOf = (index = 0): string => names[index] ?? "";
  return {
    characteristics: [...new Set(characteristics)].map(nameOf),
    measurements: {
      length: values.length,
      at(index) {
        const value = values[index];
        if (value === undefined) return undefined;
        const [station, characteristic] = [nameOf(stations[index]), nameOf(characteristics[index])];
        return { station, sequence: index + 1, characteristic, value, time: new Date(times[index] ?? 0) };
      },
    },
  };
}
