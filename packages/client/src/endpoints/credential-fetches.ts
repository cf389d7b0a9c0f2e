import type { Clock } from "@pipit/core";

/** How long a stream stays free for calls that fetch their credentials, before other calls are resumed, in ms. */
const stallMs = 100;

/** What {@link CredentialFetches} needs of a channel. */
export interface FetchOwner {
  readonly callCount: number;
  readonly hasWaiters: boolean;
  /** The last fetch has ended, and calls wait. Streams that no fetch has used are still free. */
  onFetchesEnded(): void;
  /** Calls wait, and no call was sent for a while. A fetch may depend on one of them, such as a login. */
  onFetchesStalled(): void;
}

/**
 * Counts the calls that fetch their credentials for an endpoint. Each will need a stream, so the channel resumes fewer
 * waiting calls: all others would fetch theirs in vain. A fetch holds no stream, since it may need one for a login.
 */
export class CredentialFetches {
  readonly #owner: FetchOwner;
  readonly #clock: Clock;
  #count = 0;
  #isSupervised = false;

  constructor(owner: FetchOwner, clock: Clock) {
    this.#owner = owner;
    this.#clock = clock;
  }

  get count(): number {
    return this.#count;
  }

  begin(): void {
    this.#count++;
    this.supervise();
  }

  end(): void {
    // Deferred, since the call is about to take its stream.
    if (--this.#count === 0 && this.#owner.hasWaiters) this.#clock.soon(() => this.#owner.onFetchesEnded());
  }

  /** Checks for a stall for as long as some calls fetch and others wait. */
  supervise(): void {
    const owner = this.#owner;
    if (this.#isSupervised || this.#count === 0 || !owner.hasWaiters) return;
    this.#isSupervised = true;
    const { callCount } = owner;
    const check = (): void => {
      this.#isSupervised = false;
      if (owner.callCount === callCount) owner.onFetchesStalled();
      this.supervise();
    };
    this.#clock.after(stallMs, check, { background: true });
  }
}
