import { asyncHooks, type AsyncStorage } from "../runtime/system-runtime.ts";

/**
 * What a running call passes on to the calls that its handler makes: deadline, cancellation, trace, retries left, criticality. The handler
 * needs no code for that.
 */
export interface CallContext {
  /** When the call must have ended, on the process's monotonic clock; Infinity if there is no deadline. */
  readonly deadlineMs: number;
  /** Fires when the call is cancelled, timed out or its connection is lost. */
  readonly signal: AbortSignal;
  /** W3C trace context (`traceparent`), when the caller sent a well-formed one. */
  readonly traceparent: string | undefined;
  readonly criticality: 0 | 1 | 2;
  /** Retries left for nested calls. Each borrows some and gives back what it did not use. */
  readonly retries: RetryPurse;
  /**
   * Whether the call and its handler have ended: what the handler has started and left running, such as a timer, makes calls of its own from then
   * on. Contexts that are not made by a server may lack it.
   */
  readonly ended?: boolean | undefined;
  /**
   * Tells `dependent` when this call is cancelled; at once if it already is. Does the same as a listener on {@link signal} at a tenth of
   * the cost. Contexts that are not made by a server may lack both methods.
   */
  addDependent?(dependent: CallDependent): void;
  removeDependent?(dependent: CallDependent): void;
}

/** A call that was made inside the handler of another one, its parent. */
export interface CallDependent {
  /** The parent was cancelled, timed out or lost its connection. */
  onParentCancelled(reason: unknown): void;
}

/** How many retries a call and those nested in it may still use. */
export interface RetryPurse {
  left: number;
}

interface Slot {
  storage?: AsyncStorage<CallContext | undefined> | undefined;
}

/**
 * The only global of Pipit: two copies of the package in one process must see the same current call. The storage is made on first use, so
 * that servers whose handlers make no calls do not pay for it.
 */
const key: unique symbol = Symbol.for("pipit.context.1") as never;
const globals = globalThis as { [key]?: Slot };

/** The global's value, read once, since reading a global is slow compared with the rest of what is done here per call. */
let known: Slot | undefined;

function slot(): Slot {
  return (known ??= globals[key] ??= {});
}

/** The context of the call that this code runs for, or undefined outside of any handler. */
export function currentContext(): CallContext | undefined {
  return storage().getStore();
}

/** The context that a call made now inherits from: `given`, or else the current one. None if that call has ended. */
export function callingContext(given: CallContext | undefined): CallContext | undefined {
  const context = given ?? storage().getStore();
  return context?.ended === true ? undefined : context;
}

/**
 * Runs `fn` outside of the current call: calls made in it have their own deadlines, and are not cancelled with the one that the handler serves. For
 * work that several callers wait for, of whom the first may give up.
 *
 * @example
 * ```ts
 * settings ??= detached(() => api.loadSettings("all"));
 * ```
 */
export function detached<T>(fn: () => T): T {
  return runInContext(undefined, fn);
}

/** From now on, {@link runInContext} makes a context current. Called when a client is created. */
export function enableContext(): void {
  storage();
}

/**
 * Runs `fn` with `context` as the current one, or with none if it is undefined. Just runs it if contexts are not enabled. Needed wherever a
 * function of the user is called from an event: sockets and timers keep the context in which they were made, which is that of any call.
 */
export function runInContext<T>(context: CallContext | undefined, fn: () => T): T {
  const { storage: active } = slot();
  return active === undefined ? fn() : active.run(context, fn);
}

/**
 * Whether this code runs for another call than `own`, which may be none. Something may go on with a call where another one has ended, such as a queue, and that
 * one's deadline, cancel and trace are not this one's.
 */
export function runsForOther(own: CallContext | undefined): boolean {
  const current = slot().storage?.getStore();
  return current !== undefined && current !== own;
}

/** Whether {@link runInContext} does anything. */
export function contextEnabled(): boolean {
  return slot().storage !== undefined;
}

function storage(): AsyncStorage<CallContext | undefined> {
  return (slot().storage ??= new asyncHooks.AsyncLocalStorage<CallContext | undefined>());
}
