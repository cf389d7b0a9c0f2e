import type { AsyncScope, CallOptions } from "@pipit/core";
import { guardSource, ItemStream, type ItemStreamOwner, keepScope } from "@pipit/core/internal";
import type { CallPlan } from "./call-plan.ts";
import { ClientCall } from "./client-call.ts";
import { releaseInput } from "./passed-input.ts";

/** A stream of replies, whose call is made when the reader asks for the first one. */
export class ReplyStream implements ItemStreamOwner {
  readonly replies: ItemStream<unknown>;
  call: ClientCall | undefined = undefined;
  readonly #plan: CallPlan;
  readonly #request: unknown;
  readonly #options: CallOptions | undefined;
  readonly #outer: ClientCall | undefined;
  /** The caller's async context. The replies may be read in another one. */
  readonly #scope: AsyncScope = keepScope();

  /** @param outer the call whose interceptors make this one */
  constructor(plan: CallPlan, request: unknown, options: CallOptions | undefined, outer?: ClientCall) {
    if (plan.streamsInput) guardSource(request);
    this.#plan = plan;
    this.#request = request;
    this.#options = options;
    this.#outer = outer;
    this.replies = new ItemStream<unknown>(this, options?.newest);
  }

  onStarted(): void {
    try {
      this.#scope.runInAsyncScope(() => {
        this.call = new ClientCall(this.#plan, this.#request, this.#options, this.#outer);
        this.call.sendStream(this.replies);
      });
    } catch (error) {
      this.replies.fail(error);
    }
  }

  onWanted(): void {
    this.call?.dispatcher?.stream?.demand?.();
  }

  onConsumed(bytes: number): void {
    this.call?.dispatcher?.stream?.release(bytes);
  }

  onLeft(): void {
    if (this.call !== undefined) this.call.leave();
    else if (this.#plan.streamsInput) this.#scope.runInAsyncScope(releaseInput, undefined, this.#request);
  }
}
