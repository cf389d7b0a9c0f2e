/*
 * protoc resolves the request and response types of an `rpc` in its service first, where any `rpc` of the same name
 * shadows them. So `rpc CreateUser(CreateUser)` compiles only as `rpc CreateUser(.shop.CreateUser)`. A name with a dot
 * is never shadowed.
 */
import type { ProtoMethod } from "@pipit/protobuf";
import type { Draft } from "../export.ts";

/** Returns how a new `rpc` refers to `type`, whose name is relative to the file's package. */
export function typeReference({ packageName }: Draft, type: string, rpcNames: ReadonlySet<string>): string {
  if (!rpcNames.has(type)) return type;
  return packageName === "" ? `.${type}` : `.${packageName}.${type}`;
}

/** Matches a comment, a name with its dots, or a parenthesis. */
const signatureToken = /\/\/.*|\/\*[^]*?\*\/|[\w.]+|[()]/g;

/** Fully qualifies the request and response types of an existing `rpc` that are shadowed. */
export function qualifyShadowedTypes({ text, edits }: Draft, rpc: ProtoMethod, rpcNames: ReadonlySet<string>): void {
  const { start, end } = rpc.span;
  const tokens = [...text.slice(start, end).matchAll(signatureToken)].filter(([token]) => !token.startsWith("/"));
  const closings = tokens.flatMap(([token], i) => (token === ")" ? [i] : []));
  for (const [side, type] of [rpc.request, rpc.response].entries()) {
    const closing = closings[side] as number;
    const [[previous], { 0: name, index }] = tokens.slice(closing - 2, closing) as [RegExpExecArray, RegExpExecArray];
    const isUnqualified = previous === "(" || previous === "stream";
    // The type may belong to a parent of the file's package.
    if (isUnqualified && rpcNames.has(name)) edits.insert(start + index, `.${type.name.slice(0, -name.length)}`);
  }
}
