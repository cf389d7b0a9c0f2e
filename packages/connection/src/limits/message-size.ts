import { RpcError } from "@pipit/core";

/** The options that limit the size of received messages, for error messages. */
export const receiveLimitName = "limits.maxMessageBytes or maxReceiveMessageBytes";

/** The error for a message that exceeds the sender's own size limit. */
export function tooLongToSend(size: number, maxBytes: number): RpcError {
  const limit = `at most ${maxBytes} can be sent (limits.maxMessageBytes or maxSendMessageBytes)`;
  return new RpcError("resource_exhausted", `Message of ${size} bytes: ${limit}`, { handled: "no" });
}
