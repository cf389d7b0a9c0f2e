import { decodeText, failAt } from "@pipit/formats/internal";
import { parseIntegerLiteral } from "./literals.ts";
import type { ProtoFile, ProtoOption, ProtoRange } from "../model/proto.ts";
import type { ProtoReader } from "./proto-reader.ts";

/** Parses a statement such as `option deprecated = true;`. */
export function parseOptionStatement(reader: ProtoReader): ProtoOption {
  reader.expect("option");
  const option = parseOption(reader);
  reader.endStatement();
  return option;
}

/** Parses `[deprecated = true, …]`, if present. `defaults` receives the bytes of a string `default`. */
export function parseFieldOptions(reader: ProtoReader, defaults?: { bytes?: Uint8Array }): ProtoOption[] {
  const options: ProtoOption[] = [];
  if (!reader.take("[")) return options;
  do options.push(parseOption(reader, defaults));
  while (reader.take(","));
  reader.expect("]");
  return options;
}

function parseOption(reader: ProtoReader, defaults?: { bytes?: Uint8Array }): ProtoOption {
  const name = parseName(reader);
  reader.expect("=");
  const { kind, text } = reader.token;
  if (kind === "text") {
    const bytes = reader.bytes();
    if (name === "default" && defaults !== undefined) defaults.bytes = bytes;
    return { name, value: decodeText(bytes) };
  }
  return { name, value: text === "{" ? { aggregate: parseAggregate(reader) } : parseConstant(reader) };
}

/** Parses an option name: `deprecated`, `features.field_presence`, `(google.api.http).get`. */
function parseName(reader: ProtoReader): string {
  const parts: string[] = [];
  do {
    if (reader.take("(")) {
      parts.push(`(${reader.reference("the name of an extension").name})`);
      reader.expect(")");
    } else parts.push(reader.name("the name of an option"));
  } while (reader.take("."));
  return parts.join(".");
}

function parseConstant(reader: ProtoReader): ProtoOption["value"] {
  const sign = reader.takeOne(["-", "+"]) === "-" ? "-" : "";
  const { kind, text } = reader.token;
  if (kind !== "name" && kind !== "number") reader.expected("a value for the option");
  reader.position++;
  if (kind === "name") return { identifier: sign + text };
  const whole = parseIntegerLiteral(text);
  if (whole === undefined) return Number(sign + text);
  return sign === "" ? whole : -whole;
}

/** Returns the source text of an aggregate value `{ … }`. */
function parseAggregate(reader: ProtoReader): string {
  const { start } = reader.token;
  let depth = 0;
  do {
    const { kind, text } = reader.token;
    if (kind === "end") failAt(reader.source, start, 'this "{" is never closed');
    if (kind === "mark") depth += text === "{" ? 1 : text === "}" ? -1 : 0;
    reader.position++;
  } while (depth > 0);
  return reader.source.text.slice(start, reader.end);
}

/** Accumulates the `reserved` statements of a message or enum. */
export interface ReservedDraft {
  readonly numbers: ProtoRange[];
  readonly names: string[];
}

/** Parses `reserved 2, 9 to 11;` or `reserved "old";`. Only numbers in `allowed` can be reserved. */
export function parseReserved(
  reader: ProtoReader,
  allowed: ProtoRange,
  syntax: ProtoFile["syntax"],
  reserved: ReservedDraft,
): void {
  const { kind, text } = reader.tokenAt(1);
  if (kind === "number" || text === "-") {
    reserved.numbers.push(...parseRanges(reader, allowed));
    return;
  }
  reader.expect("reserved");
  const isQuoted = syntax === "proto2" || syntax === "proto3";
  do {
    const { kind: next, text: written } = reader.token;
    if (isQuoted && next === "name") reader.fail(`${syntax} requires reserved names in quotes: "${written}"`);
    if (!isQuoted && next === "text") reader.fail(`editions require reserved names without quotes: ${reader.text()}`);
    reserved.names.push(isQuoted && next === "text" ? reader.text() : reader.name("numbers, or names"));
  } while (reader.take(","));
  reader.endStatement();
}

/** Parses the number ranges of a `reserved` or `extensions` statement. */
export function parseRanges(reader: ProtoReader, allowed: ProtoRange): ProtoRange[] {
  const ranges: ProtoRange[] = [];
  reader.position++;
  do {
    const at = reader.token.start;
    const first = reader.integer("a number");
    const hasLast = reader.take("to");
    const last = !hasLast ? first : reader.take("max") ? allowed.last : reader.integer('a number or "max"');
    if (last < first)
      failAt(reader.source, at, `${first} to ${last}: the end of a range must not be less than its start`);
    if (first < allowed.first || last > allowed.last) {
      failAt(reader.source, at, `expected numbers from ${allowed.first} to ${allowed.last}`);
    }
    ranges.push({ first, last });
  } while (reader.take(","));
  parseFieldOptions(reader);
  reader.endStatement();
  return ranges;
}
