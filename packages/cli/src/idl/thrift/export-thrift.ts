/** Writes contracts into a `.thrift`: adds what is missing, leaves what is gone in comments, and everything else as it is. */
import type { Service } from "@pipit/core";
import { lastPart, nameKey } from "@pipit/idl/internal";
import { matchService, type Thrift, type ThriftFile, type ThriftFunction, type ThriftType } from "@pipit/thrift";
import { normalizeLineEnds, TextEdits } from "../../text/text-edits.ts";
import type { ContractModule, ExportedFile } from "../format.ts";
import { exportService } from "./export-service.ts";
import type { ExportTarget } from "./export-target.ts";
import { exportType } from "./export-type.ts";
import { ExportedTypes } from "./exported-types.ts";
import { contractsIn } from "./package.ts";

/**
 * What a `.thrift` becomes that has the contracts of a module.
 *
 * @param old its text so far; undefined for a new file
 * @param parse reads a text in its place, with the files that it includes
 * @throws SyntaxError if the file cannot be read, Error for contracts that one file cannot have
 */
export function exportThrift(
  { contracts: all, names }: ContractModule,
  old: string | undefined,
  parse: (text: string) => Thrift,
): ExportedFile {
  const { packageName, contracts } = contractsIn(old === undefined ? undefined : parse(old).files[0], all);
  const { text, lineEnd } = normalizeLineEnds(old ?? (packageName === "" ? "" : `namespace * ${packageName}\n`));
  const { files } = parse(text);
  const file = files[0] as ThriftFile;
  const edits = new TextEdits(text);
  const usedByOthers = typesOf(functionsBeside(contracts, files));
  const target: ExportTarget = { file, text, edits, usedByOthers, notes: [], problems: [] };
  const types = new ExportedTypes(
    file,
    names,
    [...file.services, ...contracts].map(({ name }) => lastPart(name)),
  );
  const services = contracts.flatMap((contract) => exportService(target, types, contract));
  // What others use stands before them.
  const declared = [...types.needed.values()].reverse().flatMap((type) => exportType(target, type));
  const written = finish(target, declared, services);
  const { notes, problems } = target;
  if (problems.length === 0) problems.push(...misfitsOf(contracts, parse(written)));
  return { text: written.replaceAll("\n", lineEnd), notes, problems };
}

/** The functions of a file that the contracts lack. */
function functionsBeside(contracts: readonly Service[], files: readonly ThriftFile[]): readonly ThriftFunction[] {
  const services = files.flatMap((file) => file.services);
  const names = new Set(
    contracts.flatMap(({ name, methods }) => Object.keys(methods).map((key) => `${lastPart(name)} ${nameKey(key)}`)),
  );
  return services.flatMap(({ name, functions }) =>
    functions.filter((one) => !names.has(`${name} ${nameKey(one.name)}`)),
  );
}

/** The types that functions need. */
function typesOf(functions: readonly ThriftFunction[]): ReadonlySet<ThriftType> {
  const fields = functions.flatMap((one) => [...one.arguments, ...one.throws]);
  const replies = functions.flatMap(({ returns }) => (returns === "void" ? [] : [returns]));
  const types = new Set<ThriftType>([...replies, ...fields.map(({ type }) => type)]);
  // What is added meanwhile is visited, too.
  for (const type of types) {
    if (typeof type === "string") continue;
    if ("fields" in type) for (const field of type.fields) types.add(field.type);
    else if ("of" in type) types.add(type.of);
    if (type.kind === "map") types.add(type.key);
  }
  return types;
}

/** Adds the new declarations: services at the end, and types before the first service, as exceptions must be known to those that throw them. */
function finish({ file, edits, text }: ExportTarget, types: readonly string[], services: readonly string[]): string {
  const [first] = file.services;
  const indented = (blocks: readonly string[]) => blocks.map((one) => edits.indented(one)).join("\n\n");
  if (first !== undefined && types.length > 0) edits.insertBefore(first.span, `${indented(types)}\n\n`);
  const added = first === undefined ? [...types, ...services] : services;
  if (added.length === 0) return edits.result();
  const end = text.trimEnd().length;
  edits.insert(end, (end === 0 ? "" : "\n\n") + indented(added));
  return `${edits.result().trimEnd()}\n`;
}

function misfitsOf(contracts: readonly Service[], thrift: Thrift): string[] {
  return contracts.flatMap((contract) => {
    return matchService(contract, thrift).misfits.map((misfit) => {
      const isOtherType = misfit.includes("the contract has") && misfit.includes("the .thrift has");
      return isOtherType ? `${misfit}. A number keeps its type: give the field a new name` : misfit;
    });
  });
}
