/** The JSON of messages whose type does not say which values are dates, bigints and so on (docs/json.md). */
import { Fault } from "../bytes/fault.ts";
import { childrenOf, type TypeGraph } from "../engine/schema.ts";
import { markLoss } from "../engine/value-forms.ts";
import { jsonConverter } from "./converter.ts";
import { createJsonCodec, graphOf, type JsonCodec, type JsonText, parseJson, strictText } from "./json-codec.ts";
import { omitted } from "./leaves.ts";
import { type Found, readTyped, writeValue } from "./typed-values.ts";

/** Starts a text that has tags. It is the record separator of RFC 7464, which no JSON parser accepts. */
export const typedMark = "\x1e";

/** The codecs of a message type for each kind of peer. They write the same text for a value that JSON can represent. */
export interface JsonVariants {
  /** Whether the type is or contains `any`. If not, all codecs are the same. */
  readonly isUntyped: boolean;
  /** Writes dates, bigints and so on as strings and arrays, without tags. */
  readonly plain: JsonCodec;
  /** Writes {@link typedMark} and tags if the value needs them, and reads text with or without the mark. */
  readonly typed: JsonCodec;
  /** Like `typed`, but omits `undefined` properties if nothing else needs a tag, so that earlier servers can read it. */
  readonly request: JsonCodec;
  /** Reads text that has tags, but lacks the mark. */
  readonly unmarked: JsonCodec;
}

const known = /* @__PURE__ */ new WeakMap<object, JsonVariants>();

/** Returns the JSON codecs of a message type: a codec, a Standard Schema, or `undefined` for any value. Cached. */
export function jsonVariants(source: unknown): JsonVariants {
  const key = source ?? known;
  if (!known.has(key)) known.set(key, createVariants(source ?? undefined));
  return known.get(key) as JsonVariants;
}

function createVariants(source: object | undefined): JsonVariants {
  const graph = graphOf(source);
  const strict = strictText(graph);
  const types = [...graph.declarations.keys()];
  const isUntyped = graph.schema === "any" || types.some((type) => childrenOf(type).includes("any"));
  if (!isUntyped) {
    const codec = createJsonCodec(source, strict);
    return { isUntyped, plain: codec, typed: codec, request: codec, unmarked: codec };
  }
  const readTags = tagReader(graph, source !== undefined && !("~def" in source));
  const writer = (isTyped: boolean, keepsUndefined: boolean): JsonText["write"] => {
    const convert = jsonConverter(graph, false, undefined, (value) => writeValue(value, isTyped));
    return (value) => {
      try {
        const before = omitted.count;
        const text = strict.write(value);
        if (!keepsUndefined || omitted.count === before) return text;
      } catch (error) {
        if (!(error instanceof Fault)) throw error;
      }
      return (isTyped ? typedMark : "") + (JSON.stringify(convert(value, 0)) ?? "");
    };
  };
  const read = (text: string): unknown => (text[0] === typedMark ? readTags(text.slice(1)) : strict.read(text));
  return {
    isUntyped,
    plain: createJsonCodec(source, { ...strict, write: writer(false, false) }),
    typed: createJsonCodec(source, { ...strict, read, write: writer(true, true) }),
    request: createJsonCodec(source, { ...strict, read, write: writer(true, false) }),
    unmarked: createJsonCodec(source, { ...strict, read: readTags }),
  };
}

/** @param isValidated whether the type is a Standard Schema, whose validator chooses between the forms of a message */
function tagReader(graph: TypeGraph, isValidated: boolean): JsonText["read"] {
  let found: Found;
  const convert = jsonConverter(graph, true, undefined, (json) => readTyped(json, found));
  return (text) => {
    const own = (found = {
      keepsBigints: isValidated,
      hasSmallBigint: false,
      hasUndefined: false,
      hasOtherType: false,
    });
    const value = convert(parseJson(text), 0);
    if (own.hasSmallBigint) return markLoss(value, "bigint");
    const isLossy = own.hasUndefined && !own.hasOtherType && typeof value === "object";
    return isLossy ? markLoss(value, "undefined") : value;
  };
}
