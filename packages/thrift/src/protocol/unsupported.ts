import { readLatin1 } from "@pipit/codec/internal";

/** A Thrift protocol or transport that Pipit recognizes only to report it. */
export type Unsupported = "JSON protocol" | "header transport" | "zlib transport" | "SASL transport";

/** Patterns of first bytes. JSON and zlib may follow the length of a frame. */
const signatures: Readonly<Record<Unsupported, RegExp>> = {
  "JSON protocol": /^(\0[^]{3})?\[1,/,
  "header transport": /^[\0-\x0f][^]{3}\x0f\xff/,
  "zlib transport": /^(\0[^]{2}[^\x01])?x[\x01\x5e\x9c\xda]/,
  // A status, a length, and then text: a client's mechanism or a server's complaint.
  "SASL transport": /^[\x01-\x05]\0\0[^][^\x80\x82][A-Za-z][\w -]{2}/,
};

/** Names the unsupported protocol that a peer's first bytes show. `more` if there are too few to decide. */
export function detectUnsupported(first: Uint8Array): Unsupported | "more" | undefined {
  const text = readLatin1(first, 0, Math.min(first.length, 8));
  if (text === "x" || "[1".startsWith(text)) return "more";
  return (Object.keys(signatures) as Unsupported[]).find((name) => signatures[name].test(text));
}

/** The error message for a peer that uses an unsupported protocol. */
export function describeUnsupported(name: Unsupported): string {
  if (name === "SASL transport")
    return "Thrift's SASL transport is not supported, except by clients with the option sasl, for PLAIN";
  return `Thrift's ${name} is not supported: use the binary or compact protocol, framed or buffered`;
}
