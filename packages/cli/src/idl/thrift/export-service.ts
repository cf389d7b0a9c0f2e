import type { Method, Service } from "@pipit/core";
import type { Schema } from "@pipit/codec";
import { findByName, lastPart, nameKey } from "@pipit/idl/internal";
import type { ThriftField, ThriftFunction } from "@pipit/thrift";
import { findThrown, functionsOf } from "@pipit/thrift/internal";
import { block } from "../block.ts";
import { pascalCase } from "../names.ts";
import { addInside, type ExportTarget, fieldLines, numbersAfter, separatorOf } from "./export-target.ts";
import type { ExportedTypes, NeededField } from "./exported-types.ts";
import { thriftName } from "./names.ts";

/** Writes a service, or the functions that the file's own lacks. Returns the block of a new one. */
export function exportService(target: ExportTarget, types: ExportedTypes, contract: Service): string[] {
  const name = lastPart(contract.name);
  const existing = target.file.services.find((service) => service.name === name);
  const functions = existing === undefined ? [] : functionsOf(existing);
  const separator = separatorOf(target, existing?.functions ?? []);
  const lines: string[] = [];
  for (const method of Object.values(contract.methods)) {
    const path = `${name}.${method.name}`;
    const [found] = findByName(functions, method.name);
    if (method.kind !== "unary" && method.kind !== "oneway") {
      target.problems.push(`${path}: Thrift has no streams. Put the method into a service of its own`);
    } else if (found === undefined) lines.push(newFunction(types, method, path) + separator);
    else changeFunction(target, types, method, found, path);
  }
  for (const one of functions) {
    if (Object.keys(contract.methods).some((key) => nameKey(key) === nameKey(one.name))) continue;
    target.notes.push(`${name}.${one.name} is not in the contract, and stays until you remove it`);
  }
  if (existing === undefined) return [block(`service ${thriftName(name)}`, lines)];
  addInside(target, existing, lines);
  return [];
}

/** `Order get(1: string id) throws (1: NotFound notFound)` */
function newFunction(types: ExportedTypes, method: Method, path: string): string {
  const args = argumentsOf(types, method, path, undefined);
  const reply = replyOf(types, method, path, undefined);
  const thrown = errorsOf(types, method, path, []);
  const throws = thrown.length === 0 ? "" : ` throws (${listed(thrown)})`;
  return `${method.kind === "oneway" ? "oneway " : ""}${reply} ${thriftName(method.name)}(${listed(args)})${throws}`;
}

/** Adds arguments and exceptions that a function lacks. Others stay, as they do no harm. */
function changeFunction(
  target: ExportTarget,
  types: ExportedTypes,
  method: Method,
  found: ThriftFunction,
  path: string,
): void {
  const { arguments: own, argumentsSpan, throws, throwsSpan } = found;
  const args = argumentsOf(types, method, path, own).filter(isNew);
  replyOf(types, method, path, found);
  const thrown = errorsOf(types, method, path, throws).filter(isNew);
  if (args.length + thrown.length === 0) return;
  if (!target.file.services.some((service) => service.functions.includes(found))) {
    const names = [...args, ...thrown].map(({ name }) => name).join(", ");
    target.problems.push(`${path} is in an included file, where it lacks ${names}. Change that file first`);
    return;
  }
  const add = (fields: readonly NeededField[], before: readonly ThriftField[], end: number): void => {
    if (fields.length > 0) target.edits.insert(end - 1, (before.length === 0 ? "" : ", ") + listed(fields, before));
  };
  add(args, own, argumentsSpan.end);
  for (const { name, isOptional } of args) {
    if (!isOptional)
      target.notes.push(
        `${path}: ${name} is new and required: old clients do not send it, and their calls fail. Make it optional to tell`,
      );
  }
  for (const { name } of found.returns === "void" ? thrown : []) {
    target.notes.push(`${path} now throws ${name}, which old clients take for success`);
  }
  if (throwsSpan !== undefined) add(thrown, throws, throwsSpan.end);
  else if (thrown.length > 0) target.edits.insert(argumentsSpan.end, ` throws (${listed(thrown)})`);
}

function isNew({ existing }: NeededField): boolean {
  return existing === undefined;
}

function listed(fields: readonly NeededField[], before: readonly ThriftField[] = []): string {
  return fieldLines(fields, numbersAfter(before.map(({ id }) => id)), false).join(", ");
}

/** The arguments: the fields of the request, or the request itself if it has a name. */
function argumentsOf(
  types: ExportedTypes,
  { name, request }: Method,
  path: string,
  own: readonly ThriftField[] | undefined,
): readonly NeededField[] {
  const schema = types.schemaOf(request, `${path}'s request`);
  const fields = typeof schema === "object" && schema.type === "struct" ? schema.fields : undefined;
  const hasField = (wanted: string): boolean => {
    return fields?.some((field) => findByName([{ name: wanted }], field.name, field.aliases).length > 0) ?? false;
  };
  const [only] = own ?? [];
  const isOne = own?.length === 1 && only !== undefined;
  const isWhole =
    fields === undefined ||
    (own === undefined
      ? fields.length > 0 && types.isNamed(schema, request) && !hasField("request")
      : isOne && typeof only.type === "object" && only.type.kind === "struct" && !hasField(only.name));
  if (!isWhole) return fields.map((field) => types.fieldOf(field, own ?? [], pascalCase(name)));
  const existing = isOne ? only : undefined;
  const type = types.typeOf(schema, `${pascalCase(name)}Request`, existing?.type, request);
  return [{ name: fields === undefined ? "value" : "request", existing, type, isOptional: false }];
}

/** The type that a function returns. */
function replyOf(
  types: ExportedTypes,
  { kind, name, response }: Method,
  path: string,
  found: ThriftFunction | undefined,
): string {
  if (kind === "oneway") return "void";
  const whole = types.schemaOf(response, `${path}'s reply`);
  const schema = typeof whole === "object" && whole.type === "nullable" ? whole.of : whole;
  const isEmpty = typeof schema === "object" && schema.type === "struct" && schema.fields.length === 0;
  if (found === undefined ? isEmpty : found.returns === "void") return "void";
  const existing = found?.returns === "void" ? undefined : found?.returns;
  return types.typeOf(schema, `${pascalCase(name)}Response`, existing, response);
}

/** The exceptions that a function throws. */
function errorsOf(
  types: ExportedTypes,
  { errors }: Method,
  path: string,
  throws: readonly ThriftField[],
): readonly NeededField[] {
  return Object.entries(errors).map(([name, data]) => {
    const existing = findThrown(throws, name);
    const schema: Schema = types.schemaOf(data, `${path}'s error ${name}`);
    const type = types.exceptionOf(schema, pascalCase(name), data, existing?.type);
    return { name, existing, type, isOptional: false };
  });
}
