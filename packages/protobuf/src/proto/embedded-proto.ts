import type { Proto } from "./model/proto.ts";
import { parseAll } from "./parse-proto.ts";

/** The `idl` of a generated module. Contracts that are made at run time have `proto` in place of any files. */
export interface EmbeddedProto {
  readonly format?: string;
  readonly files: Readonly<Record<string, string>>;
  readonly options?: Readonly<Record<string, Readonly<Record<string, unknown>>>> | undefined;
  readonly droppedOptions?: Readonly<Record<string, readonly string[]>> | undefined;
  readonly proto?: Proto;
}

/** The embedded IDL of a generated message, and the message's full name. Undefined for other values. */
export function declarationOf(codec: unknown): readonly [idl: EmbeddedProto, name: string] | undefined {
  return (codec as { "~def"?: { idl?: [EmbeddedProto, string] } } | undefined)?.["~def"]?.idl;
}

const parsed = /* @__PURE__ */ new WeakMap<EmbeddedProto, Proto>();

/** The whole schema of a generated module, if it has been parsed. */
export function parsedProto(idl: EmbeddedProto): Proto | undefined {
  return idl.proto ?? parsed.get(idl);
}

/** Parses the `.proto` files that are embedded in a generated module, once for each module. */
export function embeddedProto(idl: EmbeddedProto): Proto {
  let proto = parsedProto(idl);
  if (proto === undefined) {
    const texts = new Map(Object.entries(idl.files));
    parsed.set(idl, (proto = parseAll([...texts.keys()], (name) => texts.get(name), undefined, true)));
  }
  return proto;
}
