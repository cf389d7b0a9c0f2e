import { type Header, listColumns } from "./columns.ts";

/*
 * A transposed table can look exactly like a healthy one, and analytes exactly like serial numbers. So these sentences depend only on the
 * layout and the options, and never on whether a file looks suspicious.
 */

/**
 * Says in which direction a table was read, and that its rows count as one characteristic, each with the option that changes it.
 *
 * @param byColumn whether the user said that each column is a subgroup
 * @param isOneCharacteristic whether the user said that all rows measure the same
 */
export function describeAssumptions(header: Header, byColumn: boolean, isOneCharacteristic: boolean): string[] {
  const { value, characteristic } = header.cells;
  const hasColumnForEach = new Set(header.characteristics).size > 1;
  const sentences: string[] = [];
  if (header.isWide && !hasColumnForEach) {
    const range = `${listColumns(header, value.slice(0, 1))} to ${listColumns(header, value.slice(-1))}`;
    const columns = `the ${value.length} columns from ${range}`;
    sentences.push(
      byColumn
        ? `Each of ${columns} is read as one subgroup, by --subgroup columns`
        : `The table is read row by row, across ${columns}. If each column is a subgroup instead, ` +
            "Cp, Cpk, the control limits and the alarms are wrong: run again with --subgroup columns",
    );
  }
  if (characteristic.length > 0 || hasColumnForEach) return sentences;
  const together = "All rows are read as one characteristic";
  const others = [...header.names.keys()].filter(
    (index) => !value.includes(index) && !header.cells.timestamp.includes(index),
  );
  sentences.push(
    isOneCharacteristic || others.length === 0
      ? together
      : `${together}. If ${others.length > 1 ? "one of the columns" : "the column"} ${listColumns(header, others)} ` +
          "says what was measured, the figures mix different characteristics and are wrong: name that column by --characteristic",
  );
  return sentences;
}
