/** Writes contracts into a `.proto`: adds what is missing, reserves what is gone, and leaves everything else as it is. */
import type { Idempotency, Method, MethodKind, Service } from "@pipit/core";
import { findByName, lastPart, nameKey } from "@pipit/idl/internal";
import {
  matchService,
  type Proto,
  type ProtoFile,
  type ProtoMethod,
  type ProtoService,
  type ProtoType,
} from "@pipit/protobuf";
import { declaredNames } from "@pipit/protobuf/internal";
import { exportEnum } from "./export-enum.ts";
import { exportMessage } from "./export-message.ts";
import type { ExportTarget } from "./export-target.ts";
import { block } from "../block.ts";
import { ExportedTypes } from "./exported-types.ts";
import type { ContractModule, ExportedFile } from "../format.ts";
import { pascalCase } from "../names.ts";
import { contractsIn } from "./proto-package.ts";
import { normalizeLineEnds, TextEdits } from "../../text/text-edits.ts";

/**
 * What a `.proto` becomes that has the contracts of a module.
 *
 * @param old its text so far; undefined for a new file
 * @param parse reads a text in its place, with the imports that are there
 * @throws SyntaxError if the file cannot be read, Error for contracts that one file cannot have
 */
export function exportProto(
  { contracts: all, names }: ContractModule,
  old: string | undefined,
  parse: (text: string) => Proto,
): ExportedFile {
  const { packageName, contracts } = contractsIn(old === undefined ? undefined : parse(old).files[0], all);
  const { text, lineEnd } = normalizeLineEnds(old ?? newFile(packageName));
  const proto = parse(text);
  const file = proto.files[0] as ProtoFile;
  const usedByOthers = typesOf(methodsBeside(contracts, proto));
  const edits = new TextEdits(text);
  const declared = new Set(Array.from(declaredNames(file), ({ name }) => name));
  const target: ExportTarget = { file, edits, usedByOthers, names: declared, blocks: [], notes: [], problems: [] };
  const serviceNames = [...file.services, ...contracts].map(({ name }) => lastPart(name));
  const types = new ExportedTypes(proto, packageName, names, serviceNames);
  for (const contract of contracts) exportService(target, types, contract, proto.services.get(contract.name));
  for (const type of types.needed.values()) {
    if (type.kind === "enum") exportEnum(target, type);
    else exportMessage(target, type);
  }
  const written = finish(target, text);
  const { notes, problems } = target;
  if (problems.length === 0) problems.push(...misfitsOf(contracts, parse(written)));
  return { text: written.replaceAll("\n", lineEnd), notes, problems };
}

/** The methods of a file that the contracts lack. */
function methodsBeside(contracts: readonly Service[], { services }: Proto): readonly ProtoMethod[] {
  return [...services.values()].flatMap((service) => {
    const contract = contracts.find(({ name }) => name === service.name);
    const names = new Set(Object.keys(contract?.methods ?? {}).map(nameKey));
    return service.methods.filter(({ name }) => !names.has(nameKey(name)));
  });
}

/** The messages and enums that methods need. */
function typesOf(methods: readonly ProtoMethod[]): ReadonlySet<ProtoType> {
  const types = new Set<ProtoType>(methods.flatMap(({ request, response }) => [request, response]));
  // What is added meanwhile is visited, too.
  for (const type of types) {
    if (typeof type === "object" && type.kind === "message") for (const field of type.fields) types.add(field.type);
  }
  return types;
}

function newFile(packageName: string): string {
  return `syntax = "proto3";\n${packageName === "" ? "" : `\npackage ${packageName};\n`}`;
}

function misfitsOf(contracts: readonly Service[], proto: Proto): string[] {
  return contracts.flatMap((contract) => {
    return matchService(contract, proto).misfits.map((misfit) => {
      const isOtherType = misfit.includes("the contract has") && misfit.includes("the .proto has");
      return isOtherType ? `${misfit}. A number keeps its type: give the field a new name` : misfit;
    });
  });
}

const streams: Readonly<Record<MethodKind, readonly [request: string, reply: string]>> = {
  unary: ["", ""],
  oneway: ["", ""],
  server_stream: ["", "stream "],
  client_stream: ["stream ", ""],
  bidi: ["stream ", "stream "],
};

const idempotencyLevels: Readonly<Record<Idempotency, string>> = {
  safe: "NO_SIDE_EFFECTS",
  idempotent: "IDEMPOTENT",
  once: "",
  none: "",
};

function exportService(
  target: ExportTarget,
  types: ExportedTypes,
  contract: Service,
  existing: ProtoService | undefined,
): void {
  const name = lastPart(contract.name);
  const lines = Object.values(contract.methods).flatMap((method) => exportMethod(types, method, existing));
  if (existing === undefined) target.blocks.push(block(`service ${name}`, lines));
  else if (lines.length > 0) target.edits.addInside(existing.span, lines);
  for (const method of existing?.methods ?? []) {
    if (Object.keys(contract.methods).some((one) => nameKey(one) === nameKey(method.name))) continue;
    target.notes.push(`${name}/${method.name} is not in the contract, and stays until you remove it`);
  }
}

/** The lines of a method, if the file lacks it. Its types are collected in any case. */
function exportMethod(types: ExportedTypes, method: Method, service: ProtoService | undefined): string[] {
  const [existing] = findByName(service?.methods ?? [], method.name);
  const name = pascalCase(method.name);
  const request = types.messageOf(method.request, `${name}Request`, existing?.request);
  const reply =
    method.kind === "oneway" ? empty : types.messageOf(method.response, `${name}Response`, existing?.response);
  const errors = Object.entries(method.errors).map(([error, data]) => types.errorOf(data, pascalCase(error)));
  if (existing !== undefined) return [];
  const [requests, replies] = streams[method.kind];
  const head = `rpc ${name}(${requests}${request}) returns (${replies}${reply})`;
  const level = idempotencyLevels[method.idempotency];
  return [
    ...(errors.length === 0 ? [] : [`// Errors: ${errors.join(", ")}`]),
    ...(level === "" ? [`${head};`] : [`${head} {`, `  option idempotency_level = ${level};`, "}"]),
  ];
}

const empty = "google.protobuf.Empty";

/** The files that declare the types of `google.protobuf` which contracts need. */
const wellKnownFiles: Readonly<Record<string, string>> = {
  Timestamp: "google/protobuf/timestamp.proto",
  Value: "google/protobuf/struct.proto",
  Struct: "google/protobuf/struct.proto",
  Empty: "google/protobuf/empty.proto",
};

/** Adds the new declarations, and imports what they need. An import whose last use is gone goes, too. */
function finish({ file, edits, blocks }: ExportTarget, text: string): string {
  const added = blocks.map((one) => `\n\n${edits.indented(one)}`).join("");
  const before = wellKnownImports(text);
  const needed = wellKnownImports(edits.result() + added);
  const missing = [...needed].filter((path) => !file.imports.some((one) => one.path === path)).sort();
  const lines = missing.map((path) => `import "${path}";`);
  for (const { path, span } of file.imports) {
    if (before.has(path) && !needed.has(path)) edits.replace(span, lines.shift() ?? "");
  }
  const space = file.imports.length === 0 ? "\n" : "";
  if (lines.length > 0) edits.insert(file.headEnd, `${space}\n${lines.join("\n")}`);
  if (blocks.length === 0) return edits.result();
  edits.insert(text.trimEnd().length, added);
  return `${edits.result().trimEnd()}\n`;
}

/** The files of Protobuf's own types that a text mentions, but for its comments. */
function wellKnownImports(text: string): Set<string> {
  const code = text.replaceAll(/\/\/.*|\/\*[^]*?\*\//g, "");
  const files = [...code.matchAll(/\bgoogle\.protobuf\.(\w+)/g)].map(([, name]) => wellKnownFiles[name as string]);
  return new Set(files.filter((path) => path !== undefined));
}
