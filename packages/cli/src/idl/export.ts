/** The IDL-independent part of `pipit export`: it edits a file in place, and never changes a field number. */
import type { Method, Service } from "@pipit/core";
import { isConflict, type MatchResult, nameKey } from "@pipit/formats/internal";
import type { ProtoSpan } from "@pipit/protobuf";
import { normalizeLineEnds, TextEdits } from "../text/text-edits.ts";
import type { ContractPackage } from "./packages.ts";
import type { Comparison } from "./without-codec.ts";

/** The exports of a user's contract module. */
export interface ContractModule {
  readonly contracts: readonly Service[];
  /** The export name of each codec and validator. A codec's declaration is a key too. */
  readonly names: ReadonlyMap<unknown, string>;
}

/** The options of `pipit export`. */
export interface ExportOptions {
  /** Whether new unnamed requests and responses of a `.proto` start with their service's name. Default: false. */
  readonly servicePrefix?: boolean;
}

/** The result of exporting contracts to an IDL file. */
export interface ExportedFile {
  /** The new content of the file. Valid only if `problems` is empty. */
  readonly text: string;
  /** Warnings about the effect of the changes on existing clients. */
  readonly notes: readonly string[];
  /** Errors that prevent the export. */
  readonly problems: readonly string[];
}

/** An export in progress: its input, the pending edits, and the warnings and errors so far. */
export interface Draft extends ContractModule, Pick<ContractPackage, "packageName">, ExportOptions {
  /** The content of the file before the edits, with `\n` line endings. */
  readonly text: string;
  readonly edits: TextEdits;
  readonly notes: string[];
  readonly problems: string[];
}

/** The parts of an export that differ between IDLs. `Idl` is a parsed file with its imports. */
export interface Exporter<Idl> {
  /** Selects the contracts that belong in the file. `idl` is undefined for a new file. */
  readonly contractsIn: (idl: Idl | undefined, contracts: readonly Service[]) => ContractPackage;
  /** The initial content of a new file. */
  readonly emptyFile: (packageName: string) => string;
  /** Updates the IDL file's text to declare the contracts and their types, and returns the new text. */
  readonly write: (draft: Draft, idl: Idl) => string;
  readonly match: (contract: Service, idl: Idl) => MatchResult<unknown>;
  /** Compares the messages without a codec, which `match` skips. */
  readonly compare: (contract: Service, idl: Idl) => readonly Comparison[];
}

/**
 * Computes the content of an IDL file that declares a module's contracts, and verifies that they match it.
 *
 * @param old the current content; undefined for a new file
 * @param parse parses a text as if it were the file, resolving its imports
 * @throws SyntaxError if the file is invalid, or Error if one file cannot declare the contracts
 */
export function exportContracts<Idl>(
  { contractsIn, emptyFile, write, match, compare }: Exporter<Idl>,
  { contracts: all, names }: ContractModule,
  old: string | undefined,
  parse: (text: string) => Idl,
  { servicePrefix = false }: ExportOptions = {},
): ExportedFile {
  const { packageName, contracts, skipped } = contractsIn(old === undefined ? undefined : parse(old), all);
  const { text, lineEnd } = normalizeLineEnds(old ?? emptyFile(packageName));
  const edits = new TextEdits(text);
  const draft: Draft = { packageName, contracts, names, servicePrefix, text, edits, notes: [...skipped], problems: [] };
  const written = write(draft, parse(text));
  const { notes, problems } = draft;
  if (problems.length === 0) {
    const idl = parse(written);
    const hint = ". A field number cannot change its type: rename the field";
    for (const contract of contracts) {
      for (const { isHandWritten, contradictions, unverified, unexportable = [] } of compare(contract, idl)) {
        (isHandWritten ? notes : problems).push(...contradictions, ...unexportable);
        notes.push(...unverified.map((line) => `Not verified: ${line}`));
      }
      const result = match(contract, idl);
      problems.push(...result.mismatches.map((mismatch) => mismatch + (isConflict(result, mismatch) ? hint : "")));
    }
  }
  return { text: written.replaceAll("\n", lineEnd), notes, problems };
}

/** Appends the new declarations `added` to the exported IDL file, and returns its text with all edits applied. */
export function finish({ text, edits }: Draft, added: string): string {
  if (added === "") return edits.result();
  edits.insert(text.trimEnd().length, added);
  return `${edits.result().trimEnd()}\n`;
}

/** Formats a declaration with `lines` between braces, and `doc` as a comment above it. */
export function block(header: string, lines: readonly string[], doc?: string): string {
  const body = lines.length === 0 ? "{}" : `{\n${lines.map((line) => `  ${line}\n`).join("")}}`;
  return [...commentLines(doc), `${header} ${body}`].join("\n");
}

/**
 * Formats text as line comments. Code generators copy these unescaped into block comments and Python's docstrings, so
 * a space splits each sequence that would end those, or start an escape such as `\u`.
 */
export function commentLines(doc: string | undefined): string[] {
  const lines = doc?.split(/\r\n|[\n\r\u2028\u2029]/) ?? [];
  return lines.map((line) =>
    `// ${line.replaceAll(/(?!\t)\p{Cc}/gu, " ").replaceAll(/\*(?=\/)|"(?="")|\\(?=[uUxN])/g, "$& ")}`.trimEnd(),
  );
}

/** Makes a method's `doc` the comment of its existing declaration. Keeps the list of errors, and linter directives. */
export function updateMethodDoc({ edits }: Draft, { doc }: Method, span: ProtoSpan): void {
  if (doc === undefined) return;
  const lines = commentLines(doc);
  const kept = edits.commentsAbove(span).filter((line) => /^\/\/ ?(?:Errors: |buf:|protolint:)/.test(line));
  edits.setCommentsAbove(span, [...lines, ...kept.filter((line) => !lines.includes(line))]);
}

/** Whether a type or field that the contracts need is not yet declared in the IDL file. */
export function isNew({ existing }: { readonly existing: unknown }): boolean {
  return existing === undefined;
}

/** Reports an error if the type `name`, declared in the imported file `path`, would need new members. */
export function rejectImportedChange({ problems }: Draft, name: string, path: string, added: readonly string[]): void {
  if (added.length > 0)
    problems.push(`${name} is declared in ${path} without ${added.join(", ")}. Update that file first`);
}

/** Returns the methods of a service in the IDL file that none of `contracts` declares. */
export function extraMethods<M extends { readonly name: string }>(
  methods: readonly M[],
  contracts: readonly Service[],
): readonly M[] {
  const names = new Set(contracts.flatMap((contract) => Object.keys(contract.methods).map(nameKey)));
  return methods.filter(({ name }) => !names.has(nameKey(name)));
}

/** Warns about each method that the file has and the contract lacks. `prefix` precedes its name: `Orders/`. */
export function noteExtraMethods(
  { notes }: Draft,
  prefix: string,
  methods: readonly { readonly name: string }[],
  contract: Service,
): void {
  for (const { name } of extraMethods(methods, [contract])) {
    notes.push(`${prefix}${name} is not in the contract; it is kept until you remove it from the file`);
  }
}
