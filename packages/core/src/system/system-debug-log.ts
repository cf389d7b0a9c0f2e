import { escapeLine } from "../support/escape-line.ts";

const host = globalThis as {
  readonly process?: { readonly pid: number; readonly env?: Record<string, string | undefined> };
};

/** The longest text of a line, in characters. A peer chooses the length of some error messages. */
const maxChars = 1000;

/**
 * Writes a line to standard error. Undefined unless the process started with `NODE_DEBUG=pipit`, so that
 * `debugLog?.(…)` does not build its text. The text must not contain messages, metadata or credentials.
 */
export const debugLog: ((text: string) => void) | undefined = /* @__PURE__ */ isEnabled() ? write : undefined;

/** Reads the variable directly, because loading `node:util` for `debuglog` would slow down every start. */
function isEnabled(): boolean {
  return /(?:^|,)\s*(?:pipit\*?|\*)\s*(?:,|$)/i.test(host.process?.env?.["NODE_DEBUG"] ?? "");
}

function write(text: string): void {
  console.error(`PIPIT ${host.process?.pid}: ${new Date().toISOString()} ${escapeLine(text.slice(0, maxChars))}`);
}
