import type { Clock, Method } from "@pipit/core";

/** How long a refused method counts as missing, in milliseconds. A server may get it without a restart. */
const believedMs = 10_000;
/** Most methods remembered per endpoint. A call to any other missing one is sent there and refused each time. */
const maxMethods = 1024;

/** Methods that a server has refused as unknown. During a deploy other servers may have them already, so calls go there. */
export class LackingMethods {
  readonly #clock: Clock;
  /** When each entry expires, earliest first, by the method's full name: a program may make its contract anew for each call. */
  #untilMs: Map<string, number> | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether there is an entry that has not expired. Removes those that have. */
  get any(): boolean {
    const nowMs = this.#clock.now();
    for (const [name, endMs] of this.#untilMs ?? []) {
      if (nowMs < endMs) return true;
      this.#untilMs?.delete(name);
    }
    return false;
  }

  /** Remembers a refused method. Returns false if there are too many. */
  add(method: Method): boolean {
    const untilMs = (this.#untilMs ??= new Map());
    const name = fullName(method);
    untilMs.delete(name); // so that it moves to the end
    if (this.any && untilMs.size >= maxMethods) return false;
    untilMs.set(name, this.#clock.now() + believedMs);
    return true;
  }

  /** Whether the server refused this method lately. */
  has(method: Method): boolean {
    const untilMs = this.#untilMs?.get(fullName(method));
    return untilMs !== undefined && this.#clock.now() < untilMs;
  }

  /** Forgets all: after a reconnect it may be another process. */
  clear(): void {
    this.#untilMs = undefined;
  }
}

function fullName({ service, name }: Method): string {
  return `${service}/${name}`;
}
