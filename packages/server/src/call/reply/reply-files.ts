/*
 * Encoders are synchronous, and refuse a file that has not been read. So a reply is first encoded as if it had no files,
 * which costs the other replies nothing. Only after a refusal does the server find its files, read them and encode again.
 *
 * Tested in packages/conformance/test/protocols/reply-files.test.ts.
 */
import { type FileLike, type FileScope, sharingFiles, withFileScope } from "@pipit/codec/internal";
import { sendLimitName } from "@pipit/connection/internal";
import { encodeMessage, isRpcError } from "@pipit/core";
import { readFiles, sizeOfFiles } from "@pipit/core/internal";
import { awaitHook } from "../await-hook.ts";
import { unsentRepliesOf } from "../memory/held-items.ts";
import type { ServerCall } from "../server-call.ts";
import { messageToStore } from "../validate-reply.ts";

/**
 * Reads the files of a unary call's reply. They count as an unsent reply meanwhile. The call can be cancelled or time
 * out during the read, and one of the callbacks still runs.
 *
 * @param reply a result of `replyToSend`
 * @param onRead gets the scope in which the reply can be encoded
 * @param onUnsent gets the reason why the reply cannot be sent, for `reportUnsent`
 */
export function readReplyFiles(
  call: ServerCall,
  reply: unknown,
  onRead: (files: FileScope) => void,
  onUnsent: (error: unknown) => void,
): void {
  const files: FileLike[] = [];
  try {
    withFileScope(sharingFiles(files), () =>
      encodeMessage(call.method, "response", messageToStore(call, "response", reply), { copy: false }),
    );
  } catch (error) {
    return onUnsent(error);
  }
  const { maxSendBytes } = call.core;
  const size = Math.min(sizeOfFiles(files), maxSendBytes);
  const replies = unsentRepliesOf(call.incoming.source);
  // A `once` call would store the refusal in place of its reply, and its retry could never get the files.
  const mustBeStored = call.claim?.isSettled() === false;
  if (replies?.hasRoom(size) === false && !mustBeStored) return onUnsent(replies.refusal());
  function count(sign: 1 | -1): void {
    if (replies !== undefined) replies.heldBytes += sign * size;
  }
  count(1);
  const reading = readFiles(files, maxSendBytes, sendLimitName).finally(() => count(-1));
  awaitHook(call, reading, onRead, (error) => {
    const isUnreadable = isRpcError(error) && error.code === "invalid_argument";
    onUnsent(isUnreadable ? new UnreadableFileError(error.cause) : error);
  });
}

/** The `cause` may name a path of the server, so only the log gets it. */
export class UnreadableFileError extends Error {
  override readonly name: string = "UnreadableFileError";

  constructor(cause: unknown) {
    super("A file of the reply could not be read", { cause });
  }
}
