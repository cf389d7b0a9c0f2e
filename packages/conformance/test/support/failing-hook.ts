import { deferred } from "./outcome.ts";

/** One way in which a user-supplied function can fail. */
export interface FailureMode {
  readonly name: string;
  /** What the failure amounts to for code that awaits the function. */
  readonly kind: "throws" | "rejects" | "hangs";
  /** @param late a promise that rejects after the operation under test has ended */
  fail(late: () => Promise<never>): unknown;
}

function raise(thrown: unknown): never {
  throw thrown;
}

/** An Error of which nothing can be read. */
function unreadableError(): Error {
  const get = (): never => raise(new Error("getter failed"));
  const error = new Error("unreadable");
  for (const name of ["stack", "message", "name", "code", "cause"]) Object.defineProperty(error, name, { get });
  return error;
}

/** An object on which even `instanceof` and `in` throw. */
function revokedProxy(): object {
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  return proxy;
}

/** The message of the errors that hooks fail with. It must not reach a remote caller. */
export const secret = "secret of a failing hook";

export const throwing: FailureMode = { name: "throws", kind: "throws", fail: () => raise(new Error(secret)) };

export const basicModes: readonly FailureMode[] = [
  throwing,
  { name: "rejects", kind: "rejects", fail: () => Promise.reject(new Error(secret)) },
  { name: "never settles", kind: "hangs", fail: () => new Promise(() => undefined) },
];

/* oxlint-disable unicorn/no-thenable -- broken thenables are the input under test */
export const unusualModes: readonly FailureMode[] = [
  { name: "rejects too late", kind: "hangs", fail: (late) => late() },
  { name: "throws undefined", kind: "throws", fail: () => raise(undefined) },
  { name: "throws an unreadable error", kind: "throws", fail: () => raise(unreadableError()) },
  { name: "throws a revoked proxy", kind: "throws", fail: () => raise(revokedProxy()) },
  { name: "rejects with undefined", kind: "rejects", fail: async () => raise(undefined) },
  { name: "rejects with an unreadable error", kind: "rejects", fail: async () => raise(unreadableError()) },
  { name: "returns a thenable that throws", kind: "rejects", fail: () => ({ then: () => raise(new Error(secret)) }) },
  {
    name: "returns an object whose `then` getter throws",
    kind: "rejects",
    fail: () => Object.defineProperty({}, "then", { get: () => raise(new Error(secret)) }),
  },
];

/** Makes functions that fail in one mode until {@link FailingHook.recover} is called. */
export class FailingHook {
  readonly mode: FailureMode;
  /** How often a function has failed. */
  failures = 0;
  /** While false, the functions work. */
  isFailing = true;
  readonly #recovery = deferred();
  readonly recovered: Promise<void> = this.#recovery.promise;
  readonly #onRun: () => void;

  /** @param onRun called first by each function, whether it then fails or works */
  constructor(mode: FailureMode, onRun: () => void = () => undefined) {
    this.mode = mode;
    this.#onRun = onRun;
  }

  /** Returns a function that fails, and later behaves as `working`. Its type fits any option. */
  fn(working: (...args: never[]) => unknown = () => undefined): (...args: unknown[]) => never {
    return (...args) => {
      this.#onRun();
      if (!this.isFailing) return working(...(args as never[])) as never;
      this.failures++;
      return this.mode.fail(() => this.recovered.then(() => raise(new Error(secret)))) as never;
    };
  }

  recover(): void {
    this.isFailing = false;
    this.#recovery.resolve();
  }
}

/** Returns a hook whose functions call `onRun`, and never fail. */
export function workingHook(onRun: () => void): FailingHook {
  const hook = new FailingHook(throwing, onRun);
  hook.recover();
  return hook;
}

/** A result that is the same in all failure modes, or one for each kind. */
export type ByKind<T extends string> = T | Readonly<Record<FailureMode["kind"], T>>;
