/** For `@pipit/reply-stores`. Not public API: any release may change it. */
export type { Claim } from "./call/server-call.ts";
export { compactSchema, type CompactSchema, expandSchema } from "./once/compact-schema.ts";
export { convertible, incompatible, schemaOf, select } from "./once/convert-result.ts";
export { sha256Hex } from "./once/digest.ts";
export { isSameRequest, unavailable } from "./once/reply-store.ts";
export { calledMethod, type ConvertibleReply, type MethodClaimRequest } from "./once/store-extensions.ts";
export { attempt } from "./validation/members.ts";
export { unregistered } from "./registration.ts";
export type { InferNeeds } from "./create-server.ts";
