// Formats the lines of `callLog`.
import type { Code } from "../errors/code.ts";
import { errorIdIn } from "../errors/error-id.ts";
import { isError } from "../errors/is-error.ts";
import type { RpcError } from "../errors/rpc-error.ts";
import { issuesOf, type ValidationIssue } from "../errors/validation-issues.ts";
import { escapeLine } from "../support/escape-line.ts";

/** A call that has ended. */
export interface LoggedCall {
  readonly side: "server" | "client";
  readonly service: string;
  readonly method: string;
  readonly elapsedMs: number;
  /** The number of the last attempt, from 1; 0 if the call was never sent. */
  readonly attempt: number;
  /** Undefined on success. */
  readonly code: Code | undefined;
  /** Undefined on success, and on a server if a cancellation or the deadline ended the call. */
  readonly error: RpcError | undefined;
}

/** How lines are written. */
export interface LineStyle {
  /** Whether to include the messages of errors. */
  readonly errorText: boolean;
  /** Whether to color the status code with a terminal's escape sequences. */
  readonly colors: boolean;
}

/** The widths of the columns, in characters. The longest code is `failed_precondition`. */
const nameWidth = 29;
const codeWidth = 19;
const durationWidth = 9;

/** Longer text is truncated, since a peer chooses its length. In characters. */
const maxTextLength = 300;

/** The parts of a server's message, such as a proxy's, that help to find a cause, and are too rigid to hold a secret. */
const harmlessText = /HTTP status \d{3}\b|connection refused|\bE(?:CONNREFUSED|CONNRESET|NOTFOUND)\b/;

/** The codes of the operating system's errors that a line names. */
const networkCodes: readonly unknown[] = ["ECONNREFUSED", "ECONNRESET", "ENOTFOUND"];

/** How many errors of a chain of causes are searched for such a code. The chain may be circular. */
const maxCauses = 8;

/** Returns a line such as `-> shop.Stock/find  ok  502.1 ms  attempt 3`. */
export function callLine(call: LoggedCall, style: LineStyle): string {
  const arrow = call.side === "server" ? "<-" : "->";
  const notes: string[] = [];
  if (call.attempt > 1) notes.push(`attempt ${call.attempt}`);
  const reason = call.error === undefined ? undefined : reasonOf(call.error, style);
  if (reason !== undefined) notes.push(reason);
  const name = `${arrow} ${call.service}/${call.method}`;
  return joinColumns(name, codeColumn(call.code, style), `${call.elapsedMs.toFixed(1)} ms`, notes.join("; "));
}

/** Returns the line for a call of a method that the server lacks. Only the server's `message` names that method. */
export function unknownMethodLine(message: string, style: LineStyle): string {
  return joinColumns("<- ?", codeColumn("unimplemented", style), "", message);
}

/** Says why a call failed. Messages need `errorText`, since a validator or a proxy's page may quote a password. */
function reasonOf(error: RpcError, style: LineStyle): string | undefined {
  const issues = issuesOf(error);
  if (issues.length > 0) return `invalid ${describeIssues(issues, style)}`;
  const declaredName = error.error;
  const message = error.serverMessage ?? error.message;
  if (!style.errorText) return declaredName ?? harmlessReason(error);
  if (declaredName === undefined || declaredName === message) return message;
  return `${declaredName}: ${message}`;
}

function harmlessReason({ message, serverMessage, httpStatus, cause }: RpcError): string | undefined {
  const id = errorIdIn(serverMessage ?? message);
  if (id !== undefined) return `error id ${id}`;
  if (serverMessage !== undefined) return harmlessText.exec(serverMessage)?.[0];
  // Browsers report a redirect as status 0.
  return httpStatus ? `HTTP status ${httpStatus}` : networkCodeOf(cause, maxCauses);
}

function networkCodeOf(error: unknown, causesLeft: number): string | undefined {
  if (causesLeft === 0 || !isError(error)) return undefined;
  const { code } = error as { readonly code?: string };
  return networkCodes.includes(code) ? code : networkCodeOf(error.cause, causesLeft - 1);
}

function describeIssues(issues: readonly ValidationIssue[], style: LineStyle): string {
  const descriptions = issues.map(({ path, message }) => {
    const field = path.length === 0 ? "request" : path.join(".");
    return style.errorText ? `${field}: ${message}` : field;
  });
  // A field may have several issues.
  return Array.from(new Set(descriptions)).join(", ");
}

function codeColumn(code: Code | undefined, style: LineStyle): string {
  const text = (code ?? "ok").padEnd(codeWidth);
  return style.colors ? `${colorOf(code)}${text}\x1b[0m` : text;
}

/** Green, faint or red. A cancellation is the usual end of a subscription, so it does not look like a failure. */
function colorOf(code: Code | undefined): string {
  if (code === undefined) return "\x1b[32m";
  return code === "cancelled" ? "\x1b[2m" : "\x1b[31m";
}

function joinColumns(name: string, code: string, duration: string, notes: string): string {
  const line = `${printable(name).padEnd(nameWidth)} ${code} ${duration.padStart(durationWidth)}  ${printable(notes)}`;
  return line.trimEnd();
}

/** Makes a peer's text safe to print. Runs of spaces could move it to the start of a terminal's next row. */
function printable(text: string): string {
  const escaped = escapeLine(text.slice(0, maxTextLength + 1)).replace(/\s+/g, " ");
  const isTooLong = Math.max(text.length, escaped.length) > maxTextLength;
  return isTooLong ? `${escaped.slice(0, maxTextLength)}…` : escaped;
}
