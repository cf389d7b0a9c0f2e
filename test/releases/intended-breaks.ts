/** A documented program of 1.10 that fails with today's packages on purpose. */
export interface IntendedBreak {
  /** The document of 1.10, and the line at which the program's code block begins. */
  readonly program: string;
  /** Matches the compiler's errors, followed by the output of the failed run. */
  readonly failure: RegExp;
  /** Words of the upgrade step that fixes the program, quoted from a changeset or the changelog. */
  readonly step: string;
  /** That step, as replacements in the program's files. With them, the program must compile and run. */
  readonly edits: readonly (readonly [from: string | RegExp, to: string])[];
}

/** A program that needs several steps has an entry for each. */
export const intendedBreaks: readonly IntendedBreak[] = [
  {
    program: "docs/exactly-once.md:11",
    failure: /TypeError: The once method example\.Shop\/buy needs the server option replyStore/u,
    step: "Give every server that handles a `once` method a `replyStore`",
    edits: [
      ["createServer }", "createServer, memoryReplyStore }"],
      ["{ strict: true }", "{ strict: true, replyStore: memoryReplyStore() }"],
    ],
  },
  {
    program: "docs/strict.md:133",
    failure: /TypeError: Option strict\.except: .*"fail-closed"/u,
    step: "Remove `strict: false`, and the waivers that no longer exist.",
    edits: [
      [/"(?:reply-store|fail-closed|once-interceptors|stream-expiry|nested-errors|forward-metadata|timeouts)",/gu, ""],
      ['"gossip-keys",', ""],
    ],
  },
];
