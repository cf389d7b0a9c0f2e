/// <reference types="node" preserve="true" />
/** For `@pipit/registry-drivers`. Not public API: any release may change it. */
export { EmptyProtection, resolveEmptyProtection } from "./instances/empty-protection.ts";
export { assertReachable, createInstance, withState } from "./instances/instance.ts";
export {
  assertNewer,
  createLease,
  type LeaseEntry,
  type LeasePort,
  lostLeaseError,
  instanceViewOf,
} from "./instances/lease.ts";
export { limitWarning } from "./instances/limit-warning.ts";
export { nameIn, type ServiceNames } from "./instances/service-names.ts";
export { SnapshotHub } from "./instances/snapshot-hub.ts";
export { ipVersion, isLocal, parseAddress } from "./support/address.ts";
export { bindContext } from "./support/bind-context.ts";
export { withDebugLog } from "./support/debug-log.ts";
export { FrameReader } from "./support/frame-reader.ts";
export { shuffle } from "./support/shuffle.ts";
export { callWithTimeout, guardListener } from "./support/user-function.ts";
export { builtin } from "./system/builtin.ts";
export { afterReads, systemClock } from "./system/system-clock.ts";
export { holdProcess } from "./system/system-hold.ts";
export { rejectNacos } from "./support/reject-nacos.ts";
