import type { Guarantee } from "../support/suite.ts";
import { afterCallGuarantee } from "./after-call.ts";
import { authentication } from "./authentication.ts";
import { bufferOwnership } from "./buffer-ownership.ts";
import { extraFields } from "./extra-fields.ts";
import { interceptorMetadata } from "./interceptor-metadata.ts";
import { interceptedStreams } from "./intercepted-streams.ts";
import { interruptedStreams } from "./interrupted-streams.ts";
import { lateServices } from "./late-services.ts";
import { memoryLimits } from "./memory-limits.ts";
import { messageSize } from "./message-size.ts";
import { metadataGuarantee } from "./metadata.ts";
import { requestLimits } from "./request-limits.ts";
import { silentConnections } from "./silent-connections.ts";
import { strictGuarantee } from "./strict.ts";
import { subscriptionGuarantee } from "./subscriptions.ts";
import { tagGuarantee } from "./tags.ts";
import { temporalValues } from "./temporal-values.ts";
import { settlementGuarantee } from "./1-settlement.ts";
import { deadlineGuarantee } from "./2-deadlines.ts";
import { cancellationGuarantee } from "./3-cancellation.ts";
import { nestedRetryGuarantee } from "./4-nested-retries.ts";
import { retryGuarantee } from "./4-retries.ts";
import { clientPolicy } from "./4-client-policy.ts";
import { onceGuarantee } from "./5-once.ts";
import { onceReplayGuarantee } from "./5-once-replays.ts";
import { onceRetryGuarantee } from "./5-once-retries.ts";
import { backpressureGuarantee } from "./6-backpressure.ts";
import { progressGuarantee } from "./6-progress.ts";
import { closingGuarantee } from "./7-closing.ts";
import { drainGuarantee } from "./7-drain.ts";
import { errorDetailsGuarantee } from "./8-error-details.ts";
import { unexpectedErrorGuarantee } from "./9-unexpected-errors.ts";

/** The call guarantees, for another protocol: `holdsOver({ transport, cannot }, guarantees)`. */
export const guarantees: readonly Guarantee[] = [
  settlementGuarantee,
  deadlineGuarantee,
  cancellationGuarantee,
  retryGuarantee,
  nestedRetryGuarantee,
  clientPolicy,
  onceGuarantee,
  onceReplayGuarantee,
  onceRetryGuarantee,
  backpressureGuarantee,
  progressGuarantee,
  drainGuarantee,
  closingGuarantee,
  errorDetailsGuarantee,
  unexpectedErrorGuarantee,
  afterCallGuarantee,
  authentication,
  bufferOwnership,
  extraFields,
  interceptorMetadata,
  interceptedStreams,
  interruptedStreams,
  lateServices,
  memoryLimits,
  messageSize,
  metadataGuarantee,
  requestLimits,
  silentConnections,
  strictGuarantee,
  subscriptionGuarantee,
  tagGuarantee,
  temporalValues,
];
