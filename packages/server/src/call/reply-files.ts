/*
 * Encoders are synchronous, and refuse a file that has not been read. So a reply is first encoded as if it had no files,
 * which costs the other replies nothing. Only after a refusal does the server find its files, read them and encode again.
 *
 * Tested in packages/conformance/test/protocols/reply-files.test.ts.
 */
import { type FileLike, type FileScope, sharingFiles, withFileScope } from "@pipit/codec/internal";
import { sendLimitName } from "@pipit/connection/internal";
import { encodeMessage, isRpcError } from "@pipit/core";
import { readFiles } from "@pipit/core/internal";
import { awaitHook } from "./await-hook.ts";
import type { ServerCall } from "./server-call.ts";
import { messageToStore } from "./validate-reply.ts";

/**
 * Reads the files of a unary call's reply. The call can be cancelled or time out meanwhile, and one of the callbacks
 * still runs.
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
  awaitHook(call, readFiles(files, call.core.maxSendBytes, sendLimitName), onRead, (error) => {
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
