import { UnusableFile } from "../unusable-file.ts";

/** The text of a cell, and its line in the file. */
export interface Cell {
  readonly text: string;
  readonly line: number;
}

/** Rejects a file because a cell has several meanings. `why` continues a sentence that begins with the cell's text. */
export type Refuse = (cell: Cell, why: string) => never;

/** Thrown for a file that can be read once an option says how. The command line adds the command to run. */
export class NeedsOption extends UnusableFile {
  readonly option: string;
  /** A possible value of the option. */
  readonly example: string;

  constructor(message: string, option: string, example: string) {
    super(message);
    this.option = option;
    this.example = example;
  }
}
