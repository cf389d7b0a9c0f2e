import { type CallOptions, type Interceptor, type PipitClient, RpcError } from "pipit";
import { acceptingKeyOffers } from "@pipit/core/internal";
import { createQueries } from "pipit/client/query";
import { type Cart, type Receipt, Shop } from "./contract.ts";
import type { Environment } from "./environment.ts";
import type { Call } from "./history.ts";
import type { Order, Tier } from "./scenario.ts";

const maxTries = 3;

/** Places one order, with the code that an application would have. */
export class Customer {
  readonly #environment: Environment;
  readonly #order: Order;
  readonly #request: Cart;
  readonly #client: PipitClient;
  /** TanStack Query passes one such object to all attempts of a mutation, since 5.89. */
  readonly #mutationContext = { client: {}, meta: undefined };
  #hasCalled = false;

  constructor(environment: Environment, order: Order) {
    const { tiers, sharedReplyStore } = environment.scenario.system;
    this.#environment = environment;
    this.#order = order;
    this.#request = { user: order.user, cart: order.cart };
    this.#client = environment.connect(environment.network.host("users"), tiers.at(-1) as Tier, sharedReplyStore);
    if (order.interceptor !== "none") this.#client.use(this.#interceptor());
  }

  /** Resolves when all calls have settled. Their results are in the history. */
  async placeOrder(): Promise<void> {
    const { caller, startMs, hasOwnKey, pauseMs } = this.#order;
    const call = (): Promise<Receipt> => this.#call();
    const callAfterPause = (): Promise<Receipt> => this.#environment.sleep(pauseMs).then(call);
    await this.#environment.sleep(startMs);
    if (caller === "double click") await Promise.allSettled([call(), callAfterPause()]);
    else await Promise.allSettled([caller === "single call" ? call() : this.#retry(call)]);
    // The user reloads the page, and submits the saved cart again.
    if (hasOwnKey) await Promise.allSettled([callAfterPause()]);
  }

  close(): Promise<void> {
    return this.#client.close({ graceMs: 0 });
  }

  async #call(): Promise<Receipt> {
    const { history } = this.#environment;
    const { user, timeoutMs, interceptor } = this.#order;
    const call = history.addCall(this.#order);
    const options = { timeoutMs, signal: this.#signal(), metadata: { "x-user": user, "x-call": String(call.id) } };
    const buy = (): Promise<Receipt> => this.#buy(options);
    try {
      call.reply = await (interceptor === "none" ? this.#recordSend(call, buy) : buy());
      history.log(`call ${call.id}: ${JSON.stringify(call.reply)}`);
      return call.reply;
    } catch (thrown) {
      call.error = RpcError.from(thrown);
      history.log(`call ${call.id}: ${describe(call.error)}`);
      throw thrown;
    }
  }

  #buy(options: CallOptions): Promise<Receipt> {
    const { caller, hasOwnKey, cart } = this.#order;
    const shop = this.#client.service(Shop);
    if (caller !== "mutation")
      return shop.buy(this.#request, hasOwnKey ? { ...options, idempotencyKey: cart } : options);
    // The call's id is added behind the helper, which takes other metadata for another order, and offers a wrapper no key.
    const { buy } = createQueries(Shop, {
      ...shop,
      buy: acceptingKeyOffers((request: Cart, given?: CallOptions) => shop.buy(request, { ...given, ...options })),
    });
    const mutation: { mutationFn(request: Cart, context: object): Promise<Receipt> } = hasOwnKey
      ? buy.mutationOptions({ idempotencyKey: (request) => request.cart })
      : buy.mutationOptions();
    return mutation.mutationFn(this.#request, this.#mutationContext);
  }

  #signal(): AbortSignal | undefined {
    const { cancelAfterMs } = this.#order;
    if (this.#hasCalled || cancelAfterMs === undefined) return undefined;
    this.#hasCalled = true;
    const controller = new AbortController();
    this.#environment.clock.after(cancelAfterMs, () => controller.abort());
    return controller.signal;
  }

  #interceptor(): Interceptor {
    return (request, next) => {
      const call = this.#environment.history.calls[Number(request.metadata.text("x-call"))] as Call;
      const send = (): ReturnType<typeof next> => this.#recordSend(call, () => next(request));
      return this.#order.interceptor === "retrying" ? this.#retry(send) : this.#hedge(send);
    };
  }

  async #recordSend<T>(call: Call, send: () => Promise<T>): Promise<T> {
    call.sendCount++;
    this.#environment.onMoment("call");
    try {
      return await send();
    } catch (thrown) {
      const error = RpcError.from(thrown);
      call.sendErrors.push(error);
      if (this.#order.interceptor !== "none")
        this.#environment.history.log(`call ${call.id}, next(): ${describe(error)}`);
      throw thrown;
    }
  }

  /** Tries again after every error but a declared one. */
  async #retry<T>(action: () => Promise<T>): Promise<T> {
    for (let tries = 1; ; tries++) {
      try {
        return await action();
      } catch (thrown) {
        if (tries === maxTries || RpcError.from(thrown).error !== undefined) throw thrown;
        await this.#environment.sleep(this.#order.pauseMs);
      }
    }
  }

  /** Tries a second time if the first is slow, and takes the earlier result. */
  #hedge<T>(action: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const cancel = this.#environment.clock.after(this.#order.pauseMs, () => void action().then(resolve, reject));
      action().finally(cancel).then(resolve, reject);
    });
  }
}

function describe({ code, error, data, handled, serverMessage }: RpcError): string {
  if (error !== undefined) return `${error} ${JSON.stringify(data)}`;
  return `${code}, handled: ${handled}, ${serverMessage === undefined ? "no answer" : `answer: ${serverMessage}`}`;
}
