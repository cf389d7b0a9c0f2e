import { printWarning } from "@pipit/core/internal";

/** Writes a line to stderr. If that fails, as on a closed pipe or a full disk, the line is lost and nothing else. */
export function printLine(text: string): void {
  const stderr = globalThis.process?.stderr;
  if (stderr === undefined) return printWarning(text);
  stderr.write(`${text}\n`, (error) => {
    // The stream emits the error next, which would end the process. The listener stays: later warnings fail too.
    if (error && !stderr.listeners("error").includes(ignore)) stderr.on("error", ignore);
  });
}

function ignore(): void {}
