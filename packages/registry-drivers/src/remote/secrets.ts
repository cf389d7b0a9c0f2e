import { bindContext, callWithTimeout } from "@pipit/registry/internal";
import type { Clock } from "@pipit/registry";

/**
 * A value, or a function that returns the current value, so that rotated credentials apply without a restart.
 *
 * @remarks If the function throws, or takes over 10 s, the previous value is kept.
 */
export type Renewable<T> = T | (() => T | Promise<T>);

/** Minimum interval between reloads of a {@link Renewable}, in milliseconds. */
const minReloadMs = 1_000;

/**
 * Returns a getter for the current value. If a reload fails or times out, the previous value stays in use.
 *
 * @param check validates and converts the value. Its errors must not reveal the secret.
 */
export function renewing<T, R>(source: Renewable<T>, check: (value: T) => R, clock: Clock): () => Promise<R> {
  if (typeof source !== "function") {
    const value = check(source);
    return async () => value;
  }
  const load = bindContext(source as () => T | Promise<T>);
  let loadedAtMs = Number.NEGATIVE_INFINITY;
  let current: Promise<R> | undefined;
  return () => {
    if (current !== undefined && clock.now() - loadedAtMs < minReloadMs) return current;
    loadedAtMs = clock.now();
    const earlier = current;
    current = callWithTimeout("The function for a token, password or certificate", load, clock)
      .then(check)
      .catch((error: unknown) => earlier?.catch(() => Promise.reject(error)) ?? Promise.reject(error));
    return current;
  };
}

/** A user name and a getter for the current password. */
export interface Credentials {
  readonly user: string;
  readonly password: () => Promise<string>;
}

/**
 * Returns the credentials from the options, if set.
 * @throws TypeError unless both or neither are set
 */
export function credentialsOf(
  { user, password }: { readonly user?: string | undefined; readonly password?: Renewable<string> | undefined },
  clock: Clock,
): Credentials | undefined {
  if (user === undefined && password === undefined) return undefined;
  if (user === undefined || password === undefined) {
    throw new TypeError("Options user and password must be set together");
  }
  return { user, password: renewing(password, checkSecret("password"), clock) };
}

/** Returns a validator for a secret, which strips a file's trailing newline and throws TypeError for a non-string. */
export function checkSecret(option: string): (value: string) => string {
  return (value) => {
    if (typeof value !== "string" || value === "") throw new TypeError(`Option ${option}: expected a non-empty string`);
    return value.replace(/\r?\n$/, "");
  };
}

/** Returns a validator that throws TypeError for anything but PEM text. OpenSSL would silently ignore a file name. */
export function checkPem(option: string): (value: string | Uint8Array) => string {
  return (value) => {
    const text = typeof value === "string" ? value : Buffer.from(value).toString("latin1");
    if (text.includes("-----BEGIN ")) return text;
    throw new TypeError(`Option ${option}: expected PEM text (-----BEGIN …), not a file name`);
  };
}
