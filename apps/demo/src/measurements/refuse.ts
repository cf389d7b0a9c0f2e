import { UnusableFile } from "../text-file.ts";

/** Ends the reading of a file because of its text at `index`, which has several meanings. `why` goes on after the text itself. */
export type Refuse = (index: number, why: string) => never;

/** Thrown when the user must name a column. The command line adds the command to run. */
export class AmbiguousColumns extends UnusableFile {
  readonly option: string;
  /** A possible value of the option. */
  readonly example: string;

  constructor(message: string, option: string, example: string) {
    super(message);
    this.option = option;
    this.example = example;
  }
}
