import type { Metadata } from "@pipit/core";
import { callListener } from "@pipit/core/internal";
import { runForCall } from "../state/call-scope.ts";
import type { Call } from "../state/call.ts";

/** Stores the response headers. `onMetadata` gets only the first ones, even if the call is retried. */
export function takeMetadata(call: Call, metadata: Metadata): void {
  const rare = call.useRare();
  const before = rare.replyMetadata;
  // Each attempt has one set of headers; further ones are ignored.
  if (before !== undefined && before.attempt === call.latest) return;
  rare.replyMetadata = { metadata, attempt: call.latest };
  const isFirst = before === undefined && rare.hedge?.sibling?.rare?.replyMetadata === undefined;
  const onMetadata = call.options?.onMetadata;
  if (isFirst && onMetadata !== undefined) callListener(() => runForCall(call, () => onMetadata(metadata)));
}

/** Response headers of the latest attempt. Those of earlier attempts are ignored. */
export function replyMetadata({ latest, rare }: Call): Metadata | undefined {
  const known = rare?.replyMetadata;
  return known?.attempt === latest ? known?.metadata : undefined;
}
