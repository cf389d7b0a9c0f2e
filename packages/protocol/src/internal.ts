/// <reference types="node" preserve="true" />
/*
 * For Pipit's own packages. Not for users: any release may change it.
 */
export { isFromCall } from "./call/errors/rpc-error.ts";
export {
  callListener,
  emitWarning,
  ignoreRejection,
  isPrintableError,
  syncResult,
} from "./call/support/user-function.ts";
