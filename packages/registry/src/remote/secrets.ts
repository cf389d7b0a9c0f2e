import { boundHere } from "../support/bound-here.ts";
import { callWithTimeout } from "../support/user-function.ts";
import type { Clock } from "../system/clock.ts";

/** A value, or a function that gives the current one. With a function, a renewed file is used without a restart. */
export type Renewable<T> = T | (() => T | Promise<T>);

/** Functions are called at most this often, in milliseconds. */
const minReloadMs = 1_000;

/**
 * Returns a function that gives the current value. If the user's function fails or times out later on,
 * the earlier value stays in use.
 *
 * @param check returns the value in the form that is needed, or throws an error that does not show it.
 */
export function renewing<T, R>(source: Renewable<T>, check: (value: T) => R, clock: Clock): () => Promise<R> {
  if (typeof source !== "function") {
    const value = check(source);
    return async () => value;
  }
  const load = boundHere(source as () => T | Promise<T>);
  let loadedAtMs = Number.NEGATIVE_INFINITY;
  let current: Promise<R> | undefined;
  return () => {
    if (current !== undefined && clock.now() - loadedAtMs < minReloadMs) return current;
    loadedAtMs = clock.now();
    const earlier = current;
    current = callWithTimeout("The function for a token, password or certificate", load, clock)
      .then(check)
      .catch((error: unknown) => earlier ?? Promise.reject(error));
    return current;
  };
}

/** A user with the password as it is now. */
export interface Credentials {
  readonly user: string;
  readonly password: () => Promise<string>;
}

/** The credentials of the options `user` and `password`, if they are given. @throws TypeError if only one is */
export function credentialsOf(
  { user, password }: { readonly user?: string | undefined; readonly password?: Renewable<string> | undefined },
  clock: Clock,
): Credentials | undefined {
  if (user === undefined && password === undefined) return undefined;
  if (user === undefined || password === undefined) {
    throw new TypeError("Options user and password belong together: only one is given");
  }
  return { user, password: renewing(password, checkSecret("password"), clock) };
}

/** A token or password as it is meant: files usually end with a line break. @throws TypeError if it is no text */
export function checkSecret(option: string): (value: string) => string {
  return (value) => {
    if (typeof value !== "string" || value === "") throw new TypeError(`Option ${option}: expected a non-empty string`);
    return value.replace(/\r?\n$/, "");
  };
}

/** PEM text as the file has it. @throws TypeError if it is something else, such as the file's name, which OpenSSL would ignore */
export function checkPem(option: string): (value: string | Uint8Array) => string {
  return (value) => {
    const text = typeof value === "string" ? value : Buffer.from(value).toString("latin1");
    if (text.includes("-----BEGIN ")) return text;
    throw new TypeError(`Option ${option}: expected PEM text (-----BEGIN …), as the file has it, not the file's name`);
  };
}
