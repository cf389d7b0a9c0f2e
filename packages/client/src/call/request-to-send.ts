// Tested in test/integration/validation/entity-requests.test.ts.
import type { Method } from "@pipit/core";
import { dataOf, requestConverter } from "@pipit/core/internal";

/** Replaces the entities in a request or a stream item with the results of their `toJSON`. @throws RpcError */
export const requestToSend: (method: Method, request: unknown) => unknown = /* @__PURE__ */ requestConverter(dataOf);
