import { copyFilledDefaults } from "@pipit/codec/internal";
import { type Method, RpcError } from "@pipit/core";
import { asReceived, requestToSend } from "@pipit/core/internal";
import type { ClientCore } from "../call/client-core.ts";

/**
 * A request that interceptors get again for each try, as it was at the start. Plain data is copied. An instance of a
 * class may have private state, and cannot be copied. Once it has changed, a try gets the data that it had at the start.
 */
export class KeptRequest {
  readonly #core: ClientCore;
  readonly #method: Method;
  readonly #request: unknown;
  #hasInstances = false;
  /** The encoded request at the start, if it has instances. */
  readonly #bytes: Uint8Array | undefined;
  /** The request at the start as a server would decode it, if it has instances. */
  readonly #data: unknown;

  constructor(core: ClientCore, method: Method, request: unknown) {
    this.#core = core;
    this.#method = method;
    this.#request = this.#copy(request, new Map());
    if (!this.#hasInstances) return;
    this.#bytes = core.encoder.tryEncode(method, request);
    this.#data = tryDecodedCopy(method, request);
  }

  /** Returns the request for the first try, which interceptors may change. */
  first(): unknown {
    return this.#copy(this.#request, new Map());
  }

  /** Returns the request for a later try. @throws RpcError if it has changed, and cannot be restored */
  again(): unknown {
    // Without interceptors, the call sends the bytes that were encoded at its start.
    if (this.#core.interceptors.length === 0 || this.#isAsAtStart(this.#request)) return this.first();
    if (this.#isAsAtStart(this.#data)) return this.#copy(this.#data, new Map());
    const text = "A class instance in the request was changed after the call had started; pass plain data";
    throw new RpcError("invalid_argument", text, { handled: "no" });
  }

  #isAsAtStart(request: unknown): boolean {
    const before = this.#bytes;
    if (before === undefined) return true;
    const now = this.#core.encoder.tryEncode(this.#method, request);
    return now?.length === before.length && now.every((byte, index) => byte === before[index]);
  }

  /** @param copies the objects that are copied so far, for cyclic values */
  #copy(value: unknown, copies: Map<object, object>): unknown {
    if (typeof value !== "object" || value === null) return value;
    const known = copies.get(value);
    if (known !== undefined) return known;
    const prototype = Object.getPrototypeOf(value) as object | null;
    // A `Buffer` stays one.
    if (value instanceof Uint8Array) return Object.setPrototypeOf(new Uint8Array(value), prototype);
    // oxlint-disable-next-line no-restricted-globals -- copies a date, and reads no clock
    if (prototype === Date.prototype) return new Date(value as Date);
    const copy = containerFor(value, prototype);
    if (copy === undefined) {
      this.#hasInstances = true;
      return value;
    }
    copies.set(value, copy);
    copyFilledDefaults(value, copy);
    const copyOf = (part: unknown): unknown => this.#copy(part, copies);
    if (copy instanceof Map) for (const [key, item] of value as typeof copy) copy.set(copyOf(key), copyOf(item));
    else if (copy instanceof Set) for (const item of value as typeof copy) copy.add(copyOf(item));
    else for (const key of Reflect.ownKeys(copy)) Reflect.set(copy, key, copyOf(Reflect.get(copy, key)));
    return copy;
  }
}

/** Returns undefined if only the transport's own format can encode the request. */
function tryDecodedCopy(method: Method, request: unknown): unknown {
  try {
    return asReceived(method, "request", requestToSend(method, request));
  } catch {
    return undefined;
  }
}

/** An empty `Map` or `Set`, or a shallow copy of an array or plain object. Undefined if a copy would lose data. */
function containerFor(value: object, prototype: object | null): object | undefined {
  if (prototype === Map.prototype) return new Map();
  if (prototype === Set.prototype) return new Set();
  if (prototype === Array.prototype) return Array.from(value as unknown[]);
  if (prototype !== Object.prototype && prototype !== null) return undefined;
  const hasHiddenFields = Object.getOwnPropertyNames(value).length > Object.keys(value).length;
  return hasHiddenFields ? undefined : { ...value };
}
