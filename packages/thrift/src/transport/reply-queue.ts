/**
 * Orders the responses of a connection. Clients that use one sequence id for all calls match responses by their order,
 * so a request is answered after the previous request if both have the same id. A request is in one of these states:
 *
 * - ready: its response can be sent at once. `advance` then removes the request.
 * - waiting: the previous request is unanswered. Becomes held by `hold`, or ready when that request is answered.
 * - held: waiting, with its response stored. Becomes ready in the same way, and `advance` returns the response.
 */
export class ReplyQueue<Response> {
  /** The waiting and held requests by position, each with its response if it is held. */
  readonly #blocked = new Map<number, Response | undefined>();
  #lastPosition = 0;
  /** The sequence id of the last request; undefined once that request is answered. */
  #lastSeqid: number | undefined;

  /** The number of waiting and held requests. */
  get length(): number {
    return this.#blocked.size;
  }

  /** Whether a new request with this sequence id must wait for the previous request. */
  mustWait(seqid: number): boolean {
    return seqid === this.#lastSeqid;
  }

  /** Adds a request that expects a response, and returns its position. Positions start at 1. */
  add(seqid: number): number {
    const position = ++this.#lastPosition;
    if (this.mustWait(seqid)) this.#blocked.set(position, undefined);
    this.#lastSeqid = seqid;
    return position;
  }

  stateOf(position: number): "ready" | "waiting" | "held" {
    if (this.#blocked.size === 0 || !this.#blocked.has(position)) return "ready";
    return this.#blocked.get(position) === undefined ? "waiting" : "held";
  }

  /** Stores the response of a waiting request. */
  hold(position: number, response: Response): void {
    this.#blocked.set(position, response);
  }

  /** Records that a request is answered, which makes the next request ready. Returns that request's held response. */
  advance(answered: number): Response | undefined {
    if (answered === this.#lastPosition) this.#lastSeqid = undefined;
    if (this.#blocked.size === 0) return undefined;
    const response = this.#blocked.get(answered + 1);
    this.#blocked.delete(answered + 1);
    return response;
  }
}
