/** A documented program of the peer release that fails with today's packages on purpose. */
export interface IntendedBreak {
  /** The document of the peer release, and the line at which the program's code block begins, or `examples/shop`. */
  readonly program: string;
  /** Matches the compiler's errors, followed by the output of the failed run. */
  readonly failure: RegExp;
  /** Words of the upgrade step that fixes the program, quoted from a changeset or the changelog. */
  readonly step: string;
  /** That step, as replacements in the program's files. With them, the program must compile and run. */
  readonly edits: readonly (readonly [from: string | RegExp, to: string])[];
}

/** A program that needs several steps has an entry for each. */
export const intendedBreaks: readonly IntendedBreak[] = [];
