/*
 * nginx answers 502 if the headers of a gRPC response exceed `grpc_buffer_size`, by default 4 KiB, and counts that as
 * a failure of the server. The caller decides how large a validation error is, and so could lock other callers out.
 */
import type { RpcError } from "@pipit/core";
import { badRequestDetail, badRequestOf, isInvalidRequestError, maxIssuesInMessage } from "@pipit/core/internal";
import { detailsOf } from "@pipit/connection/internal";
import { listBytesOf } from "../calls/call-fields.ts";
import { cutMessage, maxTextBytes, statusToFields } from "../rules/status.ts";
import { encodeStatusDetails } from "../rules/status-details.ts";

/** The rest of nginx's buffer holds the response's fixed headers, and the first frames of a new connection. */
const maxTrailerBytes = 3840;

/** The message is not cut below this size, in encoded bytes. */
const minTextBytes = 128;

/**
 * The status fields of Pipit's error for an invalid request, shortened to pass nginx beside the trailers `others`.
 * Later issues are dropped first. Then the message is cut, since it only repeats the first issues.
 *
 * @param encoded the `google.rpc.Status` that would be sent otherwise
 * @returns undefined for any other error, if the error fits as it is, or if `others` leave no room at all
 */
export function shortenedValidationStatus(
  error: RpcError,
  encoded: Uint8Array | undefined,
  others: readonly string[],
): string[] | undefined {
  if (!isInvalidRequestError(error)) return undefined;
  const { code, message } = error;
  const room = maxTrailerBytes - listBytesOf(others);
  const sentTextBytes = error.serverMessage === message ? 2 * maxTrailerBytes : maxTextBytes;
  if (listBytesOf(statusToFields(code, message, encoded, sentTextBytes)) <= room) return undefined;
  const details = detailsOf(error);
  const badRequest = badRequestOf(details[0]);
  const isSetByUser = details.length > 1 || (encoded !== undefined && badRequest === undefined);
  if (isSetByUser) return undefined;

  const violations = badRequest?.fieldViolations ?? [];
  const statusOf = (text: string, issueBytes: number): string[] => {
    // Clients such as Python's `rpc_status` require the same message in both fields.
    const status = encoded && encodeStatusDetails(code, text, [badRequestDetail(violations, issueBytes)]);
    return statusToFields(code, text, status, Number.POSITIVE_INFINITY);
  };
  // Base64 carries three bytes in four. Two length prefixes grow by a byte each.
  const issueBytesBeside = (text: string): number => Math.floor(((room - listBytesOf(statusOf(text, 0))) * 3) / 4) - 2;
  const mostIssueBytes = issueBytesBeside(cutMessage(message, minTextBytes));
  if (mostIssueBytes < 0) return undefined;
  const firstIssueBytes = badRequestDetail(violations.slice(0, maxIssuesInMessage), mostIssueBytes).value.length;
  for (let textBytes = maxTextBytes; ; textBytes /= 2) {
    const text = cutMessage(message, Math.max(textBytes, minTextBytes));
    const issueBytes = issueBytesBeside(text);
    if (issueBytes >= firstIssueBytes) return statusOf(text, issueBytes);
  }
}
