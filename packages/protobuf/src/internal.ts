/**
 * What Pipit's command line needs to write contracts and `.proto` files, its gRPC to send messages, and its Thrift to read files, match names and
 * encode values in the same way.
 * Not for users: any release may change it.
 */
export { choicesOf, fallbackOf, findByName, findValues, nameKey, naturalNames, propertyName } from "./match/names.ts";
export { matchChoices } from "./match/match-choices.ts";
export { typedArrayItems } from "./match/match-field.ts";
export { describeSchema, Misfits } from "./match/matching.ts";
export {
  enumerationOf,
  type NaturalMember,
  naturalLeaves,
  naturalMembers,
  naturalSchema,
  naturalTypes,
} from "./match/natural-schema.ts";
export { declaredNames } from "./proto/link/declared-names.ts";
export { lastPart } from "./proto/model/names.ts";
export { maxFieldNumber } from "./proto/parse/parse-message.ts";
export { folderOf, foldersAbove, joinPath } from "./proto/paths.ts";
export { decodeText } from "./proto/read-proto.ts";
export { failAt, type Source } from "./proto/model/source.ts";
export { type Lexicon, tokensOf } from "./proto/parse/tokens.ts";
export { WordReader } from "./proto/parse/word-reader.ts";
export { messageCodec } from "./protobuf.ts";
