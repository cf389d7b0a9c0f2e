/**
 * Parts that other packages of Pipit build their own formats from, so that all formats refuse the same values with the same errors. They are
 * not for users: any release may change them.
 */
export { classNameOf, describeValue, fieldSegment } from "./bytes/codec-error.ts";
export { quotedNames } from "./engine/choices.ts";
export { mayCompile } from "./engine/compile.ts";
export { newRecord, objectMaker } from "./engine/fast-objects.ts";
export { expected, expectedNumber, fail, failTruncated, toCodecError, withSegment } from "./bytes/fault.ts";
export { defineOwn, getOwn, setOwn } from "./engine/own-properties.ts";
export { viewOf } from "./bytes/reader.ts";
export { maxDepth } from "./engine/state.ts";
export { Slabs } from "./bytes/slabs.ts";
export { readLatin1, readUtf8, writeUtf8 } from "./bytes/text-encodings.ts";
export { readUuid, toUuid, writeUuid } from "./kinds/uuid.ts";
export { assertBytes, copyBytes, isBytes, mapPairs, recordPairs, setElements, toMs } from "./engine/values.ts";
export { childrenOf, type TypeGraph, typeGraphOf } from "./engine/schema.ts";
export { AsyncSchemaError, requireSync, runSchema, runSchemas, type Validation } from "./engine/run-schema.ts";
export { type Checks, issuePath } from "./kinds/checked.ts";
