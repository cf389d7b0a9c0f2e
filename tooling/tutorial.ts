/** One step of a tutorial: a file to save, or a command to type. */
export type Step =
  | { readonly kind: "file"; readonly name: string; readonly text: string }
  | { readonly kind: "command"; readonly line: string };

/** The steps of a tutorial, in order: `ts` blocks whose first line names a file, and the lines of `sh` blocks. */
export function stepsOf(text: string): Step[] {
  const steps: Step[] = [];
  for (const { groups = {} } of text.matchAll(/^```(?<language>ts|sh)\n(?<code>[\s\S]*?)^```$/gm)) {
    const code = groups["code"] ?? "";
    if (groups["language"] === "sh") {
      for (const line of code
        .replaceAll(/\\\n */g, "")
        .trim()
        .split("\n"))
        steps.push({ kind: "command", line });
      continue;
    }
    const name = /^\/\/ ([\w-]+\.ts)\b/.exec(code)?.[1];
    if (name === undefined) throw new Error(`A block of the tutorial names no file: ${code.slice(0, 60)}`);
    steps.push({ kind: "file", name, text: code });
  }
  return steps;
}

/** The files that a document shows, by name: blocks in any language whose first line is a comment with a file name. */
export function namedFilesOf(text: string): Map<string, string> {
  const blocks = text.matchAll(/^```\w+\n((?:\/\/|<!--) ([\w.-]+\.\w+)(?: -->)?\n[^]*?)^```$/gm);
  return new Map(Array.from(blocks, ([, code = "", name = ""]) => [name, code]));
}

/** The output that a document shows: its `text` and `json` blocks, in order. */
export function outputsOf(text: string): string[] {
  return Array.from(text.matchAll(/^```(?:text|json)\n([^]*?)^```$/gm), ([, output = ""]) => output);
}

/** Replaces the parts of a program's output that differ between runs: durations, times and the port of a server. */
export function withoutVariableParts(output: string): string {
  return output
    .replaceAll(/ +\d+\.\d ms/g, " DURATION")
    .replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, "TIME")
    .replaceAll(/(?<=port )\d+/g, "PORT");
}

/** Removes the white space, trailing commas and comment margins in which code differs when it is wrapped to another width. */
export function withoutLayout(code: string): string {
  return code.replaceAll(/^ *(?:\/\/|\* )|,(?=\s*[)\]}])|\s/gm, "");
}
