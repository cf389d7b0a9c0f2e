import type { ServerResponse } from "node:http";

/** Most open pages. Each costs a socket and at most one frame of memory. */
const maxReaders = 32;

/** How long a browser waits before it reconnects, in milliseconds. */
const reconnectMs = 1000;

interface Reader {
  readonly response: ServerResponse;
  /** Its socket has not sent all data yet. Until then it gets no more. */
  busy: boolean;
  /** It missed frames while it was busy. */
  missed: boolean;
}

/**
 * Sends server-sent events (WHATWG HTML, section 9.2) to any number of browsers.
 *
 * A slow reader costs one frame of memory and no queue: while its socket still sends the last frame, it gets no more, and after that it
 * gets the whole state in place of the changes that it missed. So it sees fewer updates, but never outdated ones.
 */
export class EventStream {
  readonly #readers = new Set<Reader>();
  readonly #snapshot: () => readonly object[];

  /** @param snapshot returns the events that bring a page up to date which knows nothing */
  constructor(snapshot: () => readonly object[]) {
    this.#snapshot = snapshot;
  }

  /** Sends the whole state, and from then on what `send` is given. */
  open(response: ServerResponse): void {
    if (this.#readers.size >= maxReaders) {
      response.writeHead(503, { "content-type": "text/plain" }).end("Too many pages are open");
      return;
    }
    const reader: Reader = { response, busy: false, missed: false };
    this.#readers.add(reader);
    response.on("close", () => this.#readers.delete(reader));
    response.on("drain", () => {
      reader.busy = false;
      if (reader.missed) this.#catchUp(reader);
    });
    response.writeHead(200, { "content-type": "text/event-stream", "cache-control": "no-store" });
    response.write(`retry: ${reconnectMs}\n\n`);
    this.#catchUp(reader);
  }

  /** Sends one frame of changes to every reader that keeps up. */
  send(events: readonly object[]): void {
    if (events.length === 0 || this.#readers.size === 0) return;
    const text = frame(events);
    for (const reader of this.#readers) {
      if (reader.busy) reader.missed = true;
      else this.#write(reader, text);
    }
  }

  close(): void {
    for (const { response } of this.#readers) response.destroy();
    this.#readers.clear();
  }

  #catchUp(reader: Reader): void {
    reader.missed = false;
    this.#write(reader, frame(this.#snapshot()));
  }

  #write(reader: Reader, text: string): void {
    reader.busy = !reader.response.write(text);
  }
}

function frame(events: readonly object[]): string {
  // JSON contains no raw line break, so one `data:` line is enough.
  return `data: ${JSON.stringify(events)}\n\n`;
}
