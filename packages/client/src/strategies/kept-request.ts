import { type Method, RpcError } from "@pipit/core";
import type { ClientCore } from "../call/client-core.ts";

/**
 * A request that interceptors get again for each try, as it was at the start. Plain data is copied. An instance of a
 * class may have private state, and cannot be copied, so the request is refused if it changes between two tries.
 */
export class KeptRequest {
  readonly #core: ClientCore;
  readonly #method: Method;
  readonly #request: unknown;
  #hasInstances = false;
  #queuedBytes: Uint8Array | undefined;

  constructor(core: ClientCore, method: Method, request: unknown) {
    this.#core = core;
    this.#method = method;
    this.#request = this.#copy(request, new Map());
  }

  /** Called when a try has failed, and another will follow. */
  onQueued(): void {
    if (this.#hasInstances) this.#queuedBytes = this.#encode();
  }

  /** Returns the request for a try, which interceptors may change. @throws RpcError if it has changed in the queue */
  take(): unknown {
    // Without interceptors, the call sends the bytes that were encoded at its start.
    if (this.#core.interceptors.length > 0 && this.#hasChanged()) {
      const text = "A class instance in the request was changed while the call was queued; pass plain data";
      throw new RpcError("invalid_argument", text, { handled: "no" });
    }
    return this.#copy(this.#request, new Map());
  }

  #hasChanged(): boolean {
    const before = this.#queuedBytes;
    if (before === undefined) return false;
    const now = this.#encode();
    return now?.length !== before.length || now.some((byte, index) => byte !== before[index]);
  }

  #encode(): Uint8Array | undefined {
    return this.#core.tryEncodeRequest(this.#method, this.#request);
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
    const copyOf = (part: unknown): unknown => this.#copy(part, copies);
    if (copy instanceof Map) for (const [key, item] of value as typeof copy) copy.set(copyOf(key), copyOf(item));
    else if (copy instanceof Set) for (const item of value as typeof copy) copy.add(copyOf(item));
    else for (const key of Reflect.ownKeys(copy)) Reflect.set(copy, key, copyOf(Reflect.get(copy, key)));
    return copy;
  }
}

/** An empty `Map` or `Set`, or a shallow copy of an array or plain object. Undefined for an instance of another class. */
function containerFor(value: object, prototype: object | null): object | undefined {
  if (prototype === Map.prototype) return new Map();
  if (prototype === Set.prototype) return new Set();
  if (prototype === Array.prototype) return Array.from(value as unknown[]);
  return prototype === Object.prototype || prototype === null ? { ...value } : undefined;
}
