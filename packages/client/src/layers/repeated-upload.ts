// Tested in test/integration/client/late-upload.test.ts.
import { type Items, RpcError } from "@pipit/core";
import { iterateSource } from "@pipit/core/internal";
import { isGenerator } from "../call/passed-input.ts";
import type { Send } from "./lost-key.ts";

/**
 * Cancels an upload that an interceptor repeats with a generator that is used up. The earlier call has read or closed
 * that generator, so the handler would take it for a complete upload without messages.
 */
export function guardingRepeatedUpload(send: Send): Send {
  const sent = new Set<unknown>();
  return (source, options) => {
    if (!isGenerator(source)) return send(source, options);
    if (sent.has(source)) return send({ [Symbol.asyncIterator]: () => iterateRest(source) }, options);
    sent.add(source);
    return send(source, options);
  };
}

/** Throws if no message is left. It waits for a read, so that a call that is refused again keeps its own error. */
function iterateRest(source: Items<unknown>): AsyncIterator<unknown> {
  const messages = iterateSource(source);
  let hasMessage = false;
  return {
    async next() {
      const step = await messages.next();
      hasMessage ||= step.done !== true;
      if (hasMessage) return step;
      throw new RpcError("cancelled", "An interceptor called next() again, but a generator can be read only once");
    },
    return: async () => (await messages.return?.()) ?? { value: undefined, done: true },
  };
}
