import { startPeerTimeout } from "@pipit/core/internal";
import type { ClientRequest } from "node:http";
import type { Clock } from "../system/clock.ts";

/** How long the body of a request stays open without response headers, in milliseconds. */
const headersWaitMs = 500;
/** The delay of the first ping, in milliseconds. etcd ignores a ping until the watch has caught up. */
const firstPingMs = 1_000;
const pingPeriodMs = 10_000;
/** The longest silence of a stream that answers pings, in milliseconds. It allows for one ignored ping. */
const silenceMs = 25_000;

/** A message in the body of a streaming request, which the server answers with a line of its response. */
export interface StreamPing {
  readonly message: string;
  readonly isAnswer: (line: string) => boolean;
}

/**
 * Pings a server through the open body of a streaming request. Behind a load balancer, no other request is certain to
 * reach the same server.
 *
 * An HTTP proxy may not pass pings on, so only a stream that has answered one can time out.
 */
export class StreamKeepalive {
  readonly #request: ClientRequest;
  readonly #ping: StreamPing;
  readonly #clock: Clock;
  #hasResponse = false;
  #hasAnswered = false;
  #cancelWrite: (() => void) | undefined;
  #cancelTimeout: (() => void) | undefined;
  #onSilence: () => void = () => {};

  constructor(request: ClientRequest, ping: StreamPing, clock: Clock) {
    this.#request = request;
    this.#ping = ping;
    this.#clock = clock;
  }

  /** Sends the request with its first message. Ends its body if a proxy seems to wait for that. */
  send(body: string): void {
    const request = this.#request;
    // Otherwise, Go's HTTP/1.1 server reads the whole body before it responds.
    request.setHeader("connection", "close");
    request.on("close", () => this.#stop());
    request.on("response", (response) => {
      this.#hasResponse = true;
      this.#cancelWrite?.();
      this.#onSilence = () => {
        response.destroy(new Error(`Keepalive timeout: no response on the watch for ${silenceMs / 1000} s`));
      };
      if (response.statusCode !== 200) request.end();
      else if (!request.writableEnded) this.#pingAfter(firstPingMs);
    });
    request.write(body, () => {
      if (this.#hasResponse || request.destroyed) return;
      this.#cancelWrite = startPeerTimeout(this.#clock, headersWaitMs, () => request.end());
    });
  }

  /** Reports a part of the response, with the lines that it completes. */
  received(lines: readonly string[]): void {
    this.#hasAnswered ||= lines.some(this.#ping.isAnswer);
    if (!this.#hasAnswered || this.#request.destroyed) return;
    this.#cancelTimeout?.();
    this.#cancelTimeout = startPeerTimeout(this.#clock, silenceMs, this.#onSilence);
  }

  #pingAfter(ms: number): void {
    this.#cancelWrite = this.#clock.after(ms, () => {
      this.#request.write(this.#ping.message);
      this.#pingAfter(pingPeriodMs);
    });
  }

  #stop(): void {
    this.#cancelWrite?.();
    this.#cancelTimeout?.();
  }
}
