/** What Pipit's command line needs to write contracts and `.thrift` files. Not for users: any release may change it. */
export { describeType } from "./idl/describe-type.ts";
export { functionsOf } from "./idl/functions-of.ts";
export {
  findThrown,
  inferredErrors,
  inferredLeaves,
  inferredRequest,
  inferredSchema,
  requestOf,
} from "./match/inferred-schema.ts";
