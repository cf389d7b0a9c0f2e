import type { ThriftScalar } from "./model.ts";
import type { ThriftReader } from "./thrift-reader.ts";
import type { Literal, TypeReference } from "./unlinked.ts";

/** The nesting limit for types and values. */
const maxDepth = 64;

/** The keywords of the base types. `byte` and `slist` are legacy names. The linker resolves `uuid`. */
const scalars: ReadonlyMap<string, ThriftScalar> = new Map([
  ["bool", "bool"],
  ["byte", "i8"],
  ["i8", "i8"],
  ["i16", "i16"],
  ["i32", "i32"],
  ["i64", "i64"],
  ["double", "double"],
  ["string", "string"],
  ["slist", "string"],
  ["binary", "binary"],
]);

/** Parses a type. Its annotations and `cpp_type` are read and ignored. */
export function parseType(reader: ThriftReader, depth = 0): TypeReference {
  if (depth > maxDepth) reader.fail(`types are nested more than ${maxDepth} levels deep`);
  const { name, at } = reader.reference("a type");
  const isContainer = name === "list" || name === "set" || name === "map";
  const type = isContainer ? parseContainer(reader, name, at, depth + 1) : (scalars.get(name) ?? { name, at });
  reader.annotations();
  return type;
}

function parseContainer(reader: ThriftReader, kind: "list" | "set" | "map", at: number, depth: number): TypeReference {
  skipCppType(reader);
  reader.expect("<");
  const key = kind === "map" ? parseType(reader, depth) : undefined;
  if (key !== undefined) reader.expect(",");
  const of = parseType(reader, depth);
  reader.expect(">");
  skipCppType(reader);
  return key === undefined ? { kind: kind as "list", of, at } : { kind: "map", key, of, at };
}

function skipCppType(reader: ThriftReader): void {
  if (reader.take("cpp_type")) reader.text();
}

/** Reads the value of a constant or a default. */
export function parseLiteral(reader: ThriftReader, depth = 0): Literal {
  const { kind, text, start: at } = reader.token;
  if (depth > maxDepth) reader.fail(`values are nested more than ${maxDepth} levels deep`);
  if (kind === "text") return { kind, text: reader.text(), at };
  if (kind === "number" || kind === "name") {
    reader.position++;
    const truth = text === "true" ? "1" : text === "false" ? "0" : undefined;
    return truth === undefined ? { kind, text, at } : { kind: "number", text: truth, at };
  }
  if (reader.take("[")) {
    const items: Literal[] = [];
    reader.until("]", () => {
      items.push(parseLiteral(reader, depth + 1));
      reader.separator();
    });
    return { kind: "list", items, at };
  }
  if (!reader.take("{")) reader.expected("a value");
  const entries: [Literal, Literal][] = [];
  reader.until("}", () => {
    const key = parseLiteral(reader, depth + 1);
    reader.expect(":");
    entries.push([key, parseLiteral(reader, depth + 1)]);
    reader.separator();
  });
  return { kind: "map", entries, at };
}
