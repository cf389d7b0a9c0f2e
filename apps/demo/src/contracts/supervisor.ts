import { array, date, enumeration, type Infer, optional, service, string, struct, uint, unary } from "pipit";
import { ProcessKind } from "./process.ts";

/** A process as its supervisor sees it. */
export const ProcessInfo = struct({
  id: string,
  kind: ProcessKind,
  /** `stopped` after a drain, `crashed` after anything else. */
  state: enumeration(["starting", "running", "frozen", "draining", "stopped", "crashed"]),
  /** 0 if it is not running. */
  pid: uint,
  startedAt: date,
  /** How often it was started. */
  starts: uint,
  /** Its routing tag. */
  tag: optional(string),
});
export type ProcessInfo = Infer<typeof ProcessInfo>;

const byId = struct({ id: string });
/** Why a request cannot be carried out. It is not an error if the process is in the wanted state already. */
const errors = { unknownProcess: struct({ id: string }), wrongState: struct({ id: string, state: string }) };
const options = { idempotency: "idempotent", errors } as const;

/** Starts and ends the processes. There is one, and the demo has no button to break it. */
export const Supervisor = service("demo.Supervisor", {
  list: unary(struct({}), struct({ processes: array(ProcessInfo), canaryPercent: uint }), { idempotency: "safe" }),
  /** kill -9. */
  crash: unary(byId, ProcessInfo, options),
  /** SIGSTOP: its sockets stay open, but it does not answer. */
  freeze: unary(byId, ProcessInfo, options),
  /** SIGCONT. */
  thaw: unary(byId, ProcessInfo, options),
  /** Graceful shutdown: it takes no more calls, completes the running ones, and ends. Replies when that begins. */
  drain: unary(byId, ProcessInfo, options),
  /** Starts it again under the same name, or thaws it. Replies when it listens. */
  revive: unary(byId, ProcessInfo, options),
  /** Starts one more instance. Replies when it listens. There is at most one instance with a tag: if it exists, it is revived. */
  add: unary(struct({ kind: ProcessKind, tag: optional(string) }), ProcessInfo, { errors }),
  /**
   * Sets the percentage of operators who use the canary. It is stored here, so that it outlasts their restarts. It falls to 0 when the
   * canary ends.
   */
  setCanaryShare: unary(struct({ percent: uint }), struct({}), {
    idempotency: "idempotent",
    errors: { noCanary: struct({}) },
  }),
});
