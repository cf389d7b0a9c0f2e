import { escapeLine } from "@pipit/core/internal";

/** Input and output of a command. */
export interface Terminal {
  /** Writes a line to standard output. Resolves once it is flushed, which applies backpressure. */
  readonly print: (line: string) => Promise<void>;
  /** Writes a line to standard error. */
  readonly printError: (line: string) => void;
  /** Reads all of standard input as text. */
  readonly inputText: () => Promise<string>;
  /** The lines of standard input, as they arrive. */
  readonly inputLines: () => AsyncIterable<string>;
  /** Resolves after `ms` milliseconds. */
  readonly pause: (ms: number) => Promise<void>;
  /** The version of this package. */
  readonly version: () => string;
  /** The width of the terminal, if standard output is one. */
  readonly columns?: number | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** Escapes control characters and bidirectional overrides, so that text from a server cannot control the terminal. */
export function escapeControls(text: string): string {
  return text.replace(/[\0-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]/g, escapeLine);
}

/** Escapes a peer's text as one line, and cuts it to `maxChars`. */
export function printable(text: string, maxChars: number): string {
  const escaped = escapeLine(text.slice(0, maxChars + 1));
  return escaped.length > maxChars ? `${escaped.slice(0, maxChars - 1)}…` : escaped;
}
