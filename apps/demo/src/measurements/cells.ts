/** Without the spaces around it, and without `="…"`, by which some programs keep Excel from changing a text. */
export function cleanCell(cell: string): string {
  const text = cell.trim();
  return text.endsWith('"') ? text.replace(/^=?"(.*)"$/s, "$1").trim() : text;
}

/** The number of cells in a row, without empty ones at the end. */
export function widthOf(row: readonly string[]): number {
  return row.findLastIndex((cell) => cell.trim() !== "") + 1;
}

/** The same text for all spellings of a name that differ in letter case or spacing. */
export function caseless(text: string): string {
  return text.normalize("NFC").replace(/\s+/g, " ").trim().toLowerCase();
}

/** A column's name in a spreadsheet: A for index 0, and AA after Z. */
export function letterOf(index: number): string {
  return (index < 26 ? "" : letterOf(Math.floor(index / 26) - 1)) + String.fromCharCode(65 + (index % 26));
}
