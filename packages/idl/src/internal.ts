/** Shared by the Protobuf and Thrift packages and the command line. Not a public API: any release may change it. */
export type { Contract, ContractMethod } from "./match/contract.ts";
export { matchChoices } from "./match/match-choices.ts";
export { describeSchema, Mismatches } from "./match/mismatches.ts";
export {
  choicesOf,
  enumerationOf,
  fallbackOf,
  findByName,
  findValues,
  lastPart,
  nameKey,
  inferredNames,
  propertyName,
} from "./match/names.ts";
export { typedArrayItems } from "./match/typed-arrays.ts";
export { commentOf } from "./source/comments.ts";
export { decodeText, type ReadFile } from "./source/files.ts";
export { folderOf, foldersAbove, isAbsolute, joinPath } from "./source/paths.ts";
export { failAt, type Source } from "./source/source.ts";
export { type Lexicon, tokensOf } from "./source/tokens.ts";
export { describe, TokenReader } from "./source/token-reader.ts";
