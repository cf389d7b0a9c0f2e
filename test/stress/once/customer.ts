import { type Interceptor, type PipitClient, RpcError } from "pipit";
import type { FetchCallOptions, FetchClient } from "pipit/http/client";
import type { Cart, Receipt, Shop as Contract } from "./contract.ts";
import type { Environment } from "./environment.ts";
import type { Call } from "./history.ts";
import type { Order, Tier } from "./scenario.ts";
import { simulatedFetch } from "./simulated-fetch.ts";

const maxTries = 3;

/** Places one order, with the code that an application would have. */
export class Customer {
  readonly #environment: Environment;
  readonly #order: Order;
  readonly #request: Cart;
  readonly #shop: FetchClient<typeof Contract>;
  readonly #client: PipitClient | undefined;
  /** TanStack Query passes one such object to all attempts of a mutation, since 5.89. */
  readonly #mutationContext = { client: {}, meta: undefined };
  #latestCall: Call | undefined;

  constructor(environment: Environment, order: Order) {
    const { tiers, sharedReplyStore } = environment.scenario.system;
    const { version = "today" } = order;
    const { createFetchClient, Shop } = environment.libraries[version];
    this.#environment = environment;
    this.#order = order;
    this.#request = { cart: order.cart, address: order.address, quantity: 1 };
    const [host, tier] = [environment.network.host("users"), tiers.at(-1) as Tier];
    const headers = (): Record<string, string> => ({
      "x-send": String(environment.history.sends.length - 1),
      "x-route": version,
    });
    if (order.client === "createFetchClient") {
      this.#shop = createFetchClient(Shop, { url: "/", headers, fetch: simulatedFetch(environment, host, tier) });
      return;
    }
    this.#client = environment.connect(version, host, tier, sharedReplyStore, {
      clientCall: () => ({ metadata: headers() }),
    });
    if (order.interceptor !== "none") this.#client.use(this.#interceptor());
    this.#shop = this.#client.service(Shop);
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

  /** Submits the saved cart, and resolves when that call has settled. */
  async resubmit(): Promise<void> {
    await Promise.allSettled([this.#call()]);
  }

  async close(): Promise<void> {
    await this.#client?.close({ graceMs: 0 });
  }

  async #call(): Promise<Receipt> {
    const { history } = this.#environment;
    const { user, timeoutMs, interceptor, changesRequest } = this.#order;
    const isFirst = this.#latestCall === undefined;
    if (changesRequest && !isFirst) this.#request.quantity = 2;
    const call = history.addCall(this.#order, this.#request.quantity);
    this.#latestCall = call;
    const options = { timeoutMs, signal: isFirst ? this.#signal() : undefined, metadata: { authorization: user } };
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

  #buy(options: FetchCallOptions): Promise<Receipt> {
    const { caller, hasOwnKey, cart, method, version = "today" } = this.#order;
    const { createQueries, Shop } = this.#environment.libraries[version];
    if (caller !== "mutation")
      return this.#shop[method]({ ...this.#request }, hasOwnKey ? { ...options, idempotencyKey: cart } : options);
    const queries = createQueries(Shop, this.#shop)[method];
    const mutation: { mutationFn(request: Cart, context: object): Promise<Receipt> } = hasOwnKey
      ? queries.mutationOptions({ ...options, idempotencyKey: (request) => request.cart })
      : queries.mutationOptions(options);
    // An automatic key belongs to one request object. With an own key, an open hedge may encode its request again.
    return mutation.mutationFn(hasOwnKey ? { ...this.#request } : this.#request, this.#mutationContext);
  }

  #signal(): AbortSignal | undefined {
    const { cancelAfterMs } = this.#order;
    if (cancelAfterMs === undefined) return undefined;
    const controller = new AbortController();
    this.#environment.clock.after(cancelAfterMs, () => controller.abort());
    return controller.signal;
  }

  #interceptor(): Interceptor {
    return (request, next) => {
      const call = this.#latestCall as Call;
      const send = (): ReturnType<typeof next> => this.#recordSend(call, () => next(request));
      return this.#order.interceptor === "retrying" ? this.#retry(send) : this.#hedge(send);
    };
  }

  async #recordSend<T>(call: Call, action: () => Promise<T>): Promise<T> {
    const { history } = this.#environment;
    const send = history.addSend(call);
    this.#environment.onMoment("call");
    try {
      return await action();
    } catch (thrown) {
      send.error = RpcError.from(thrown);
      if (this.#order.interceptor !== "none") history.log(`call ${call.id}, send ${send.id}: ${describe(send.error)}`);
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

function describe({ code, error, data, handled, serverMessage, record }: RpcError): string {
  if (error !== undefined) return `${error} ${JSON.stringify(data)}`;
  const attempts = record?.attempts.map((attempt) => attempt.handled).join(", ");
  const answer = serverMessage === undefined ? "no answer" : `answer: ${serverMessage}`;
  return `${code}, handled: ${handled} (attempts: ${attempts}), ${answer}`;
}
