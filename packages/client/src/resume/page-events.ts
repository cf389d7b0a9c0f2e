// Tested in test/integration/browser/page-events.test.ts.

/**
 * Follows the events of a browser's page for one stream.
 *
 * @param stream aborts when the stream is cancelled
 * @param onOnline called when the page's network returns
 * @returns `undefined` outside a page
 */
export function observePage(stream: AbortSignal, onOnline: () => void): PageEvents | undefined {
  const host: object = globalThis;
  // React Native has no global `EventTarget`, so `onpagehide` is tested first.
  // Simulated browsers, such as global-jsdom, copy `onpagehide` to a global object that is no event target.
  const isPage = "onpagehide" in host && host instanceof EventTarget;
  return isPage ? new PageEvents(host, stream, onOnline) : undefined;
}

/**
 * The events `pagehide`, `pageshow` and `online`, as signals. Chromium keeps the requests of a page open while the page
 * is in the back/forward cache. Over HTTP/1.1, each takes one of the six connections that later pages need.
 */
export class PageEvents {
  readonly #stream: AbortSignal;
  readonly #removers: (() => void)[] = [];
  #call = new AbortController();
  #delay = new AbortController();
  #isHidden = false;
  #wasLeft = false;
  /** Ends the wait of {@link returned}. */
  #wake: (() => void) | undefined;

  constructor(window: EventTarget, stream: AbortSignal, onOnline: () => void) {
    this.#stream = stream;
    this.#listen(window, "pagehide", () => {
      this.#isHidden = true;
      this.#wasLeft = true;
      this.#call.abort();
      this.#endDelay();
    });
    this.#listen(window, "pageshow", () => {
      this.#isHidden = false;
      this.#wake?.();
    });
    this.#listen(window, "online", () => {
      onOnline();
      this.#endDelay();
    });
    this.#listen(stream, "abort", () => {
      this.#call.abort(stream.reason);
      this.#wake?.();
    });
  }

  /** The signal for a call. It aborts when the stream is cancelled or the page is left. */
  get callSignal(): AbortSignal {
    return this.#stream.aborted ? this.#stream : this.#call.signal;
  }

  /** The signal for a delay. It aborts when the page next goes online or is left. */
  get delaySignal(): AbortSignal {
    return this.#delay.signal;
  }

  /** Whether the page has been left since {@link returned} last resolved. */
  get wasLeft(): boolean {
    return this.#wasLeft;
  }

  /** Waits until the page is shown again or the stream is cancelled, and renews {@link callSignal}. */
  async returned(): Promise<void> {
    while (this.#isHidden && !this.#stream.aborted) await new Promise<void>((resolve) => (this.#wake = resolve));
    this.#wasLeft = false;
    this.#call = new AbortController();
  }

  /** Removes all listeners. */
  stop(): void {
    for (const remove of this.#removers) remove();
  }

  #endDelay(): void {
    this.#delay.abort();
    this.#delay = new AbortController();
  }

  #listen(target: EventTarget, type: string, listener: () => void): void {
    target.addEventListener(type, listener);
    this.#removers.push(() => target.removeEventListener(type, listener));
  }
}
