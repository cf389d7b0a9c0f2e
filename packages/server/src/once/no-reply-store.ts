// Tested in test/integration/server/reply-store-option.test.ts.
import type { ReplyClaim, ReplyStore } from "./reply-store.ts";

const emptyClaim: ReplyClaim = { type: "claimed", commit() {}, release() {} };

/** Stands in for the reply store of a server that forwards all its `once` methods. It lets every attempt pass. */
export const noReplyStore: ReplyStore = { claim: () => emptyClaim };
