/** What Pipit's command line needs to write contracts and `.thrift` files. Not for users: any release may change it. */
export { describeType } from "./idl/describe-type.ts";
export { functionsOf } from "./idl/functions-of.ts";
export {
  findThrown,
  naturalErrors,
  naturalLeaves,
  naturalRequest,
  naturalSchema,
  requestOf,
} from "./match/natural-schema.ts";
