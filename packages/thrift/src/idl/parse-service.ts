import { type Draft, failAt } from "@pipit/formats/internal";
import type { ThriftFunction, ThriftService, ThriftSpan } from "./model.ts";
import { parseFields } from "./parse-fields.ts";
import { parseType } from "./parse-type.ts";
import type { ThriftReader } from "./thrift-reader.ts";
import type { Unlinked } from "./unlinked.ts";

/** Parses `service Orders extends Base { … }`. */
export function parseService(reader: ThriftReader, first: number, unlinked: Unlinked): ThriftService {
  const name = reader.ownName("a name for the service");
  const base = reader.take("extends") ? reader.reference("the service that it extends") : undefined;
  const headerEnd = reader.open();
  const functions: ThriftFunction[] = [];
  const names = new Set<string>();
  reader.until("}", () => {
    const at = reader.token.start;
    const one = parseFunction(reader, unlinked);
    if (names.has(one.name)) failAt(reader.source, at, `duplicate function ${one.name}`);
    names.add(one.name);
    functions.push(one);
  });
  const service: Draft<ThriftService> = {
    kind: "service",
    extends: undefined,
    functions,
    ...reader.restOfBlock(first, name, headerEnd),
  };
  unlinked.services.push({ service, base });
  return service;
}

/** Parses a function such as `i32 add(1: i32 a, 2: i32 b) throws (1: Overflow overflow)`. */
function parseFunction(reader: ThriftReader, unlinked: Unlinked): ThriftFunction {
  const first = reader.position;
  const oneway = reader.takeOne(["oneway", "async"]) !== "";
  const returns = reader.take("void") ? undefined : parseType(reader);
  const name = reader.ownName("a name for the function");
  const argumentsStart = reader.token.start;
  reader.expect("(");
  const args = parseFields(reader, ")", "call", unlinked);
  const argumentsSpan = { start: argumentsStart, end: reader.end };
  const throwsStart = reader.token.start;
  const hasThrows = reader.take("throws");
  if (hasThrows && oneway) failAt(reader.source, throwsStart, `${name} is oneway, so it cannot declare exceptions`);
  if (hasThrows) reader.expect("(");
  const throws = hasThrows ? parseFields(reader, ")", "throws", unlinked) : [];
  const throwsSpan: ThriftSpan | undefined = hasThrows ? { start: throwsStart, end: reader.end } : undefined;
  const result: Draft<ThriftFunction> = {
    oneway,
    returns: "void",
    arguments: args,
    argumentsSpan,
    throws,
    throwsSpan,
    ...reader.rest(first, name),
  };
  // The return type of a oneway function is ignored, as no reply is sent.
  if (returns !== undefined && !oneway) unlinked.functions.push({ function: result, returns });
  return result;
}
