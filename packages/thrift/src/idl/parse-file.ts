import { type Draft, failAt, type Source } from "@pipit/formats/internal";
import type {
  ThriftConstant,
  ThriftDeclaration,
  ThriftEnum,
  ThriftEnumValue,
  ThriftFile,
  ThriftInclude,
  ThriftNamespace,
  ThriftStruct,
  ThriftTypedef,
} from "./model.ts";
import { parseFields } from "./parse-fields.ts";
import { parseService } from "./parse-service.ts";
import { parseLiteral, parseType } from "./parse-type.ts";
import { ThriftReader } from "./thrift-reader.ts";
import { type ParsedFile, unknownType, type Unlinked } from "./unlinked.ts";

/** Parses one file, without its includes. @throws SyntaxError with the position and the cause */
export function parseFile(source: Source): ParsedFile {
  const reader = new ThriftReader(source);
  const unlinked: Unlinked = {
    includes: [],
    types: [],
    typedefs: [],
    constants: [],
    fields: [],
    functions: [],
    services: [],
  };
  const namespaces: ThriftNamespace[] = [];
  while (isHeader(reader)) parseHeader(reader, namespaces, unlinked.includes);
  const names = new Set<string>();
  while (reader.token.kind !== "end") {
    if (isHeader(reader)) reader.fail(`"${reader.token.text}" must come before all declarations`);
    const { text } = reader.token;
    const { name, span } = parseDeclaration(reader, unlinked);
    // Constants, services and types have separate namespaces.
    const key = `${text === "const" || text === "service" ? text : "type"} ${name}`;
    if (names.has(key)) failAt(source, span.start, `duplicate ${key}`);
    names.add(key);
  }
  const file: ThriftFile = {
    path: source.path,
    namespaces,
    includes: unlinked.includes,
    types: unlinked.types,
    typedefs: unlinked.typedefs.map(({ typedef }) => typedef),
    constants: unlinked.constants.map(({ constant }) => constant),
    services: unlinked.services.map(({ service }) => service),
  };
  return { source, file, ...unlinked };
}

/** Legacy keywords for `namespace`, with the language of each. */
const oldNamespaces: Readonly<Record<string, string>> = {
  cpp_namespace: "cpp",
  java_package: "java",
  php_namespace: "php",
  py_module: "py",
  perl_package: "perl",
  ruby_namespace: "rb",
  csharp_namespace: "csharp",
  delphi_namespace: "delphi",
  cocoa_prefix: "cocoa",
  smalltalk_category: "smalltalk.category",
  smalltalk_prefix: "smalltalk.prefix",
  xsd_namespace: "xsd",
};

function isHeader({ token }: ThriftReader): boolean {
  return /^(?:namespace|include|cpp_include)$/.test(token.text) || Object.hasOwn(oldNamespaces, token.text);
}

function parseHeader(reader: ThriftReader, namespaces: ThriftNamespace[], includes: Draft<ThriftInclude>[]): void {
  const { start } = reader.token;
  const word = reader.name("");
  if (word === "cpp_include") reader.text();
  else if (word === "include") {
    const path = reader.text();
    const prefix = path.replace(/^.*[\\/]/, "").replace(/\.[^.]*$/, "");
    includes.push({ path, prefix, file: undefined, span: { start, end: reader.end } });
  } else {
    const language = oldNamespaces[word] ?? (reader.take("*") ? "*" : reader.name("a language, or * for all"));
    const name = reader.token.kind === "text" ? reader.text() : reader.name("a name such as shop.v1");
    reader.annotations();
    namespaces.push({ language, name, span: { start, end: reader.end } });
  }
  reader.separator();
}

/** Parses a constant such as `const i32 LIMIT = 100`. */
function parseConstant(reader: ThriftReader, first: number, { constants }: Unlinked): ThriftDeclaration {
  const type = parseType(reader);
  const name = reader.ownName("a name for the constant");
  reader.expect("=");
  const value = parseLiteral(reader);
  const constant: Draft<ThriftConstant> = { type: unknownType, value: false, ...reader.rest(first, name) };
  constants.push({ constant, type, value });
  return constant;
}

function parseDeclaration(reader: ThriftReader, unlinked: Unlinked): ThriftDeclaration {
  const first = reader.position;
  const text = reader.takeOne(["struct", "union", "exception", "enum", "typedef", "senum", "const", "service"]);
  switch (text) {
    case "struct":
    case "union":
    case "exception":
      return parseStruct(reader, first, text, unlinked);
    case "enum":
      return parseEnum(reader, first, unlinked);
    case "typedef":
      return parseTypedef(reader, first, unlinked);
    case "senum":
      return parseStringEnum(reader, first, unlinked);
    case "const":
      return parseConstant(reader, first, unlinked);
    case "service":
      return parseService(reader, first, unlinked);
    default:
      return reader.expected("struct, union, exception, enum, typedef, const or service");
  }
}

function parseStruct(
  reader: ThriftReader,
  first: number,
  kind: ThriftStruct["kind"],
  unlinked: Unlinked,
): ThriftStruct {
  const name = reader.ownName(`a name for the ${kind}`);
  reader.take("xsd_all");
  const headerEnd = reader.open();
  const fields = parseFields(reader, "}", kind, unlinked);
  const struct: ThriftStruct = { kind, fields, ...reader.restOfType(first, name, headerEnd) };
  unlinked.types.push(struct);
  return struct;
}

/** Parses an enum such as `enum Status { OPEN = 1, PAID }`. */
function parseEnum(reader: ThriftReader, first: number, { types }: Unlinked): ThriftEnum {
  const name = reader.ownName("a name for the enum");
  const headerEnd = reader.open();
  const values: ThriftEnumValue[] = [];
  const names = new Set<string>();
  reader.until("}", () => {
    const value = parseEnumValue(reader, (values.at(-1)?.number ?? -1) + 1);
    if (names.has(value.name)) failAt(reader.source, value.span.start, `duplicate value ${value.name} in enum ${name}`);
    names.add(value.name);
    values.push(value);
  });
  const result: ThriftEnum = { kind: "enum", values, ...reader.restOfType(first, name, headerEnd) };
  types.push(result);
  return result;
}

function parseEnumValue(reader: ThriftReader, next: number): ThriftEnumValue {
  const first = reader.position;
  const name = reader.ownName("a name for the value");
  const hasNumber = reader.take("=");
  const { text } = reader.token;
  const number = hasNumber ? Number(text) : next;
  if (!Number.isInteger(number) || number !== (number | 0)) {
    reader.fail(`invalid enum value ${hasNumber ? text : number}: expected a 32-bit integer`);
  }
  if (hasNumber) reader.position++;
  return { number, ...reader.member(first, name) };
}

/** Parses a typedef such as `typedef i64 UserId`. */
function parseTypedef(reader: ThriftReader, first: number, { typedefs }: Unlinked): ThriftTypedef {
  const type = parseType(reader);
  const name = reader.ownName("a name for the type");
  const typedef: Draft<ThriftTypedef> = { type: unknownType, ...reader.rest(first, name) };
  typedefs.push({ typedef, type });
  return typedef;
}

/** Parses `senum Color { "red", "green" }`, a legacy form of `typedef string Color`. */
function parseStringEnum(reader: ThriftReader, first: number, { typedefs }: Unlinked): ThriftTypedef {
  const name = reader.ownName("a name for the type");
  reader.expect("{");
  reader.until("}", () => {
    reader.text();
    reader.separator();
  });
  const typedef: Draft<ThriftTypedef> = { type: "string", ...reader.rest(first, name) };
  typedefs.push({ typedef, type: "string" });
  return typedef;
}
