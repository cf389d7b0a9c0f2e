import type { MetadataInit } from "../errors/metadata.ts";
import { RpcError } from "../errors/rpc-error.ts";
import { describeValue } from "../support/check-options.ts";
import type { CallOptions } from "./call-options.ts";
import type { Method } from "./contract.ts";

/** Longest idempotency key on any protocol, in bytes of UTF-8. */
const maxKeyBytes = 256;

/** Matches an unpaired UTF-16 surrogate. With the `u` flag, a valid pair is one character and does not match. */
const loneSurrogate = /[\ud800-\udfff]/u;

/**
 * Checks an idempotency key, at the client and at the server. UTF-8 cannot represent lone surrogates, so keys that
 * differ only in them would become equal.
 *
 * @throws RpcError `invalid_argument` if the key is too long or has a lone surrogate
 */
export function assertIdempotencyKey(key: string): void {
  if (loneSurrogate.test(key)) throw invalid("Idempotency key with a lone surrogate: expected well-formed Unicode");
  // A UTF-16 code unit takes at most three bytes.
  if (key.length * 3 <= maxKeyBytes) return;
  const { length } = new TextEncoder().encode(key);
  if (length > maxKeyBytes) throw invalid(`Idempotency key of ${length} bytes: at most ${maxKeyBytes} are allowed`);
}

/** How the message of a `data_loss` begins if a `once` call has run, and only its stored reply is unusable. */
export const callHasRun = "The call has run";

/** Names the current {@link KeyOffer} on the global object, for all copies of Pipit, and then in a call's options. */
const fallbackKey: unique symbol = /* @__PURE__ */ Symbol.for("pipit.key.1") as never;

type WithOffer = { [fallbackKey]?: KeyOffer | undefined };

/** The key for a `once` call with this method and request, unless the program sets one in a default or a wrapper. */
export interface KeyOffer {
  readonly method: Method;
  readonly request: unknown;
  readonly key: string;
  /** Whether an attempt with this key may have run, although the caller has not seen its result. */
  readonly isOpen: boolean;
  /** A wrapper of the client may make several calls. Only the first gets the key. */
  isTaken: boolean;
  /** Reports the metadata of the call that takes the key. With other metadata than before, `key` is replaced. */
  onTaken(metadata: MetadataInit | undefined): void;
  /** Reports the error of an attempt with this key, before an interceptor can replace it. Updates `key` and `isOpen`. */
  onFailed(error: unknown): void;
}

/** Offers a key to the call that `start` makes synchronously. It is no argument, because a mocked client would see that. */
export function offeringKey<T>(offer: KeyOffer, start: () => T): T {
  const outer = (globalThis as WithOffer)[fallbackKey];
  // An assignment would throw if the global object is frozen. The call then makes its own key.
  Reflect.set(globalThis, fallbackKey, offer);
  try {
    return start();
  } finally {
    Reflect.set(globalThis, fallbackKey, outer);
  }
}

/** Adds the key that {@link offeringKey} offers to the options of a call that begins now, if it is meant for that call. */
export function withKeyOffer<Options extends CallOptions | undefined>(
  method: Method,
  request: unknown,
  options: Options,
): Options {
  if (method.idempotency !== "once") return options;
  // A copy would lose what the options inherit, which may be the program's own key.
  if (options !== undefined && options !== null && Object.getPrototypeOf(options) !== Object.prototype) return options;
  const offer = (globalThis as WithOffer)[fallbackKey];
  const isSameMethod = offer?.method.name === method.name && offer.method.service === method.service;
  return isSameMethod && Object.is(offer.request, request) ? { ...options, [fallbackKey]: offer } : options;
}

/** Takes the key that {@link withKeyOffer} has added, if nobody has. */
export function takeKeyOffer(options: (CallOptions & WithOffer) | undefined): KeyOffer | undefined {
  const offer = options?.[fallbackKey];
  if (offer === undefined || offer.isTaken) return undefined;
  offer.isTaken = true;
  offer.onTaken(options?.metadata);
  return offer;
}

/** The option `idempotencyKey` as a string. JavaScript callers may pass a number, an id object, or `null` for none. */
export function idempotencyKeyOf(options: CallOptions): string | undefined {
  const key: { toString(): string } | null | undefined = options.idempotencyKey;
  if (typeof key === "string") return key;
  const text = key?.toString();
  // All plain objects, and all promises, would map to the same key.
  if (text?.startsWith("[object ") !== true) return text;
  throw new TypeError(`Option idempotencyKey: expected a string, got ${describeValue(key)}`);
}

function invalid(message: string): RpcError {
  return new RpcError("invalid_argument", message, { handled: "no" });
}
