/**
 * Parses only the declarations that one method or message of a generated module needs. In the text that the generator
 * embeds, a top-level declaration starts and ends in the first column, and every reference is fully qualified.
 */
import { nameKey } from "@pipit/formats/internal";
import { type EmbeddedProto, embeddedProto, parsedProto } from "./embedded-proto.ts";
import type { Proto } from "./model/proto.ts";
import { joinNames } from "./model/unlinked.ts";
import { builtInFile } from "./parse-proto.ts";

/** The text of a top-level message, enum or service. */
interface Block {
  readonly file: string;
  readonly text: string;
}

interface Index {
  /** The statements before each file's first declaration. */
  readonly headers: ReadonlyMap<string, string>;
  readonly blocks: ReadonlyMap<string, Block>;
}

const indexes = /* @__PURE__ */ new WeakMap<EmbeddedProto, Index>();

/** Whether an embedded IDL declares a service. */
export function embedsService(idl: EmbeddedProto, name: string): boolean {
  const block = parsedProto(idl) ? undefined : indexOf(idl).blocks.get(name);
  return block?.text.startsWith("service") ?? embeddedProto(idl).services.has(name);
}

/**
 * Returns a `Proto` with at least the message or service `name`, and the types that it uses.
 *
 * @param method the only method of the service that is needed, by its name in the contract
 */
export function embeddedPart(idl: EmbeddedProto, name: string, method?: string): Proto {
  try {
    const part = parsedProto(idl) ?? parsePart(indexOf(idl), name, method);
    if (part.types.has(name) || part.services.get(name)?.methods.length) return part;
  } catch {
    // The text is not as the generator writes it. If it is invalid, parsing all of it reports the position.
  }
  return embeddedProto(idl);
}

function indexOf(idl: EmbeddedProto): Index {
  let index = indexes.get(idl);
  if (index !== undefined) return index;
  const headers = new Map<string, string>();
  const blocks = new Map<string, Block>();
  for (const [file, whole] of Object.entries(idl.files)) {
    const [header = "", ...texts] = whole.split(/\n(?=(?:message|enum|service|extend) )/);
    const scope = /^package (.*);$/m.exec(header)?.[1] ?? "";
    headers.set(file, header);
    for (const text of texts) blocks.set(joinNames(scope, text.split(" ", 2)[1] as string), { file, text });
  }
  indexes.set(idl, (index = { headers, blocks }));
  return index;
}

function parsePart({ headers, blocks }: Index, root: string, method: string | undefined): Proto {
  const blockOf = (name: string): Block | undefined =>
    blocks.get(name) ?? (name.includes(".") ? blockOf(name.slice(0, name.lastIndexOf("."))) : undefined);
  const texts = new Map<string, string>();
  const needed = new Set([blockOf(root)]);
  // Iterating a Set also visits the entries that are added during the loop.
  for (const block of needed) {
    if (block === undefined) continue;
    const text = method === undefined ? block.text : withOnlyMethod(block.text, method);
    texts.set(block.file, `${texts.get(block.file) ?? ""}\n${text}`);
    for (const name of text.match(/(?<=[ (]\.)[\w.]+/g) ?? []) needed.add(blockOf(name));
  }
  const keepImport = (line: string, path: string): string => (texts.has(path) || builtInFile(path) ? line : "");
  for (const [file, text] of texts)
    texts.set(file, headers.get(file)?.replaceAll(/^import "(.*)";$/gm, keepImport) + text);
  return embeddedProto({ files: Object.fromEntries(texts) });
}

function withOnlyMethod(text: string, method: string): string {
  if (!text.startsWith("service")) return text;
  const rpc = /^ {2}rpc (\w+) .*(?:\n {4}.*)*(?:\n {2}\})?/gm;
  return text.replaceAll(rpc, (whole, name: string) => (nameKey(name) === nameKey(method) ? whole : ""));
}
