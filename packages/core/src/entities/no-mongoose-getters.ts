// `#mongoose-getters` in a web page, where the check of a document's getters is not worth its download.
import { fail } from "@pipit/codec/internal";
import { isDocument, mapData } from "./mongoose-getters.ts";

/** Returns the result of an entity's `toJSON`. @throws Fault for a Mongoose document */
export function withGettersApplied(entity: object, json: unknown): unknown {
  if (!isDocument(entity)) return mapData(entity) ?? json;
  return fail("type", "a page or a fetch client cannot send a Mongoose document. Pass its toJSON({ getters: true })");
}
