import type { Proto } from "./model/proto.ts";
import { parseAll } from "./parse-proto.ts";

/** The `idl` of a generated module. Contracts that are made at run time have `proto` in place of any files. */
export interface EmbeddedProto {
  readonly files: Readonly<Record<string, string>>;
  readonly proto?: Proto;
}

const parsed = /* @__PURE__ */ new WeakMap<EmbeddedProto, Proto>();

/** Parses the `.proto` files that are embedded in a generated module, once for each module. */
export function embeddedProto(idl: EmbeddedProto): Proto {
  let proto = idl.proto ?? parsed.get(idl);
  if (proto === undefined) {
    const texts = new Map(Object.entries(idl.files));
    parsed.set(idl, (proto = parseAll([...texts.keys()], (name) => texts.get(name))));
  }
  return proto;
}
