import { type Service, service, type Unary, unary } from "@pipit/core";

/**
 * Whether a server or a service is in rotation.
 *
 * - `not_ready`: the application has called `setServing(false)`.
 * - `offline`: an operator has taken it out. This state hides `not_ready`.
 * - `draining`: the server is shutting down.
 */
type ServingState = "serving" | "not_ready" | "offline" | "draining";

/** The calls of a service that ended in the last 10 to 20 seconds. */
export interface CallRates {
  readonly callsPerSecond: number;
  /** Calls per second that ended with any error, including declared errors and cancellations. */
  readonly errorsPerSecond: number;
  /** Median latency of calls with a single request and reply, in milliseconds, within 5 %. Absent without calls. */
  readonly p50Ms?: number | undefined;
  /** The 99th percentile of the same latencies. */
  readonly p99Ms?: number | undefined;
}

/** The recent and current calls of a service. These fields are absent if there were no such calls. */
export interface ServiceActivity extends CallRates {
  /** Number of calls that are running or queued, including streams. */
  readonly inFlight?: number | undefined;
  /** Calls per second that were refused before their handler, because of overload or an incompatible contract. */
  readonly refusedPerSecond?: number | undefined;
  /** The method of the latest of these calls whose caller had an incompatible contract. */
  readonly incompatibleMethod?: string | undefined;
}

/** The reply of {@link Admin}'s `status`. */
export interface AdminStatus {
  readonly id: string;
  readonly tag?: string | undefined;
  readonly state: ServingState;
  /** Number of calls that are running, without this one. */
  readonly inFlight: number;
  /** Calls per second of methods that the server does not have, in the last 10 to 20 seconds. Absent if 0. */
  readonly unknownMethodsPerSecond?: number | undefined;
  readonly services: readonly (ServiceActivity & { readonly name: string; readonly state: ServingState })[];
  /** The result of `client.stats()` for each open client in the server's process. */
  readonly clients: readonly unknown[];
}

/** Selects a service by its full name, or else the whole server. */
export interface RotationRequest {
  readonly service?: string | undefined;
}

/** The status after a change. */
export interface RotationReply extends AdminStatus {
  /** False if the registry failed, or has not confirmed the change within two seconds. */
  readonly isAnnounced: boolean;
}

/**
 * The admin service, for operators: reports a server's state, and takes it out of rotation and back. `online` for the
 * whole server also ends the `offline` state of each service. Served by `serveAdmin`.
 */
export const Admin: Service<{
  readonly status: Unary<{}, AdminStatus>;
  readonly offline: Unary<RotationRequest, RotationReply>;
  readonly online: Unary<RotationRequest, RotationReply>;
}> = service("pipit.Admin", {
  status: unary<{}, AdminStatus>({ idempotency: "safe" }),
  offline: unary<RotationRequest, RotationReply>({ idempotency: "idempotent" }),
  online: unary<RotationRequest, RotationReply>({ idempotency: "idempotent" }),
});
