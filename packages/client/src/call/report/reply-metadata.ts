import type { Metadata } from "@pipit/core";
import { callListener } from "@pipit/core/internal";
import { runForCall } from "./call-scope.ts";
import type { Call } from "../state/call.ts";

/** Metadata came before the first reply. The caller is told of the first ones, even if the call is sent again later. */
export function takeMetadata(call: Call, metadata: Metadata): void {
  const rare = call.useRare();
  const before = rare.replyMetadata;
  // They come once per attempt; more of them from the peer are ignored.
  if (before !== undefined && before.attempt === call.latest) return;
  rare.replyMetadata = { metadata, attempt: call.latest };
  const isFirst = before === undefined && rare.rival?.rare?.replyMetadata === undefined;
  const onMetadata = call.options?.onMetadata;
  if (isFirst && onMetadata !== undefined) callListener(() => runForCall(call, () => onMetadata(metadata)));
}

/** Metadata of the latest attempt only, even if an earlier one had received some. */
export function replyMetadata({ latest, rare }: Call): Metadata | undefined {
  const known = rare?.replyMetadata;
  return known?.attempt === latest ? known?.metadata : undefined;
}
