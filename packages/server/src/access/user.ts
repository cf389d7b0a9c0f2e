import type { Metadata, Method, Peer } from "@pipit/core";

/**
 * The user behind a call: an id, or an object with an id. The id must be unique, and stable when a token is renewed.
 */
export type User = string | { readonly id: string | number | bigint };

/** The call information that the server's `identify` hook gets. The request message has not been decoded yet. */
export interface IdentifyRequest {
  readonly method: Method;
  readonly metadata: Metadata;
  /** The connection. Its `identity` is the result of `authenticate`. */
  readonly peer: Peer;
  /** Aborted when the call is cancelled or its deadline passes. */
  readonly signal: AbortSignal;
}

/** The server's `identify` option. Returns the user, or a falsy value to reject the call. */
export type Identify<U> = Returning<U> & Returning<User>;

/** An authentication hook that returns a user `U` or none. A separate type so TypeScript can infer a union `U`. */
type Returning<U> = (request: IdentifyRequest) => U | NoUser | PromiseLike<U | NoUser>;

type NoUser = undefined | null | false | "";

/** The server's `authorize` hook, which decides whether a caller may call a method. `false` denies the call. */
export type Authorize = (
  method: Method,
  identity: unknown,
  metadata: Metadata,
) => boolean | void | PromiseLike<boolean | void>;

/** The id of a user as text; undefined if the value is not a {@link User}. */
export function userId(user: unknown): string | undefined {
  if (typeof user === "string") return user === "" ? undefined : user;
  if (typeof user !== "object" || user === null) return undefined;
  const { id } = user as { readonly id?: unknown };
  if (typeof id === "string") return id === "" ? undefined : id;
  return typeof id === "bigint" || Number.isSafeInteger(id) ? String(id) : undefined;
}
