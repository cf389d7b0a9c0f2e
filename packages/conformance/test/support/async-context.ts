import { AsyncLocalStorage } from "node:async_hooks";

/**
 * The async context in which a user-supplied function runs:
 *
 * - `call`: that of the code that makes the call, or uses the object
 * - `handler`: that of the call's handler, inside the server's interceptors
 * - `client`, `server`, `registry`, `transport`: the context in which that object was created
 * - `process`: the context in which `shutdownOnSignals` was called
 * - `unchecked`: Pipit promises none, or the row needs a failure to trigger its function
 */
export type AsyncContext =
  "call" | "handler" | "client" | "server" | "registry" | "transport" | "process" | "unchecked";

/** Labels the async contexts of a test. */
export const place: AsyncLocalStorage<string> = new AsyncLocalStorage();
