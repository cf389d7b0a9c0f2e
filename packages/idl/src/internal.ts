/** IDL parsing and matching helpers for the Protobuf, Thrift and CLI packages. Not a public API: it may change. */
export { type Contract, type ContractMethod, matchMethods } from "./match/contract.ts";
export { isConflict, type Language, type MatchResult, Mismatches } from "./match/mismatches.ts";
export {
  choicesOf,
  enumerationOf,
  fallbackOf,
  findByName,
  groupBy,
  findValues,
  inferredNames,
  lastPart,
  listNames,
  methodNames,
  nameKey,
  propertyName,
  readableChoices,
  readableName,
  readableNames,
  splitWords,
} from "./match/names.ts";
export { choiceOf, type EnumPlan, type ScalarPlan } from "./match/plan.ts";
export {
  convertDefault,
  fieldsOf,
  integerTypes,
  isKind,
  listOf,
  typedArrayItems,
  wrapsItself,
} from "./match/schemas.ts";
export { type ContractType, TypeMatcher } from "./match/type-matcher.ts";
export type { Side, ValidatorUse } from "./match/validator-rules.ts";
export { assertSize, decodeIdl, decodeText, type ReadFile, readText } from "./source/files.ts";
export { folderOf, foldersAbove, isAbsolute, joinPath } from "./source/paths.ts";
export { type Draft, failAt, type Reference, type Source, type Span } from "./source/source.ts";
export { TokenReader } from "./source/token-reader.ts";
export type { Lexicon } from "./source/tokens.ts";
