import type { SimulatedHost } from "@pipit/simulation";
import { type CallOptions, type ClientOptions, createClient, type PipitClient, type RpcError } from "pipit";
import { type Call, describeResult, expectZero, type Failure } from "../history.ts";
import { type Environment, ignore } from "./environment.ts";
import { itemCount } from "./handlers.ts";
import { Layers } from "./layers.ts";
import { contractOf, type Message, type MethodName, type Protocol, Side, transportOf, type Work } from "./protocols.ts";
import { Resources } from "./resources.ts";

/** How much later than its deadline a call may fail. */
const deadlineSlackMs = 200;

/** More than any protocol sends. The call fails only when it has got a stream. */
const oversizedMetadata = { padding: "x".repeat(200_000) };

/** What the application does around a call. */
interface Treatment {
  /** The controllers of the calls that are cancelled when one of them fails. The call adds its own. */
  readonly batch?: AbortController[] | undefined;
  readonly isOversized?: boolean;
  readonly isLayered?: boolean;
}

/** One client. It records its calls, and checks their replies. */
export class Caller {
  readonly client: PipitClient;
  readonly resources: Resources;
  readonly #environment: Environment;
  readonly #open = new Map<Call, AbortController | undefined>();
  readonly #layers: Layers | undefined;
  #closing: Promise<void> | undefined;

  constructor(environment: Environment, host: SimulatedHost, protocol: Protocol, options: ClientOptions) {
    this.#environment = environment;
    this.resources = new Resources(environment, host, "client");
    const { layers, fallback } = environment.options;
    this.#layers = layers || fallback ? new Layers(environment, host, this.call.bind(this)) : undefined;
    this.client = createClient({
      clock: this.resources.clock,
      random: environment.newRandom(),
      transport: transportOf(protocol)(this.resources),
      retry: { sharedReplyStore: environment.database !== undefined },
      fallback: fallback ? this.#layers?.fallback : undefined,
      ...options,
    });
    if (environment.options.interceptor) this.client.use(async (request, next) => next(await Promise.resolve(request)));
    for (const interceptor of this.#layers?.interceptors ?? []) this.client.use(interceptor);
    // An eager client connects when it gets a service.
    this.client.service(contractOf(environment.protocol));
  }

  /** Makes a call, and resolves when it has succeeded or failed. */
  async call(method: MethodName, handlerMs: number, timeoutMs?: number, treatment: Treatment = {}): Promise<Call> {
    const { history, clock } = this.#environment;
    const call = history.addCall(method, handlerMs);
    const { batch, isOversized, isLayered } = treatment;
    const hasSignal = method === "follow" || this.#environment.has("cancel") || batch !== undefined || isLayered;
    const controller = hasSignal ? new AbortController() : undefined;
    if (controller !== undefined) {
      batch?.push(controller);
      if (isLayered) this.#layers?.add(call, controller.signal);
    }
    const options: CallOptions = {
      timeoutMs: method === "follow" ? undefined : timeoutMs,
      signal: controller?.signal,
      metadata: isOversized ? oversizedMetadata : undefined,
      onEnd({ record, error }) {
        call.onEndCount++;
        call.attempts = record?.attempts ?? [];
        if (error !== undefined) for (const member of batch ?? []) member.abort();
      },
    };
    const startMs = clock.now();
    history.log(`call ${call.id} ${method}(${handlerMs} ms) from ${this.resources.host.hostName}`);
    this.#open.set(call, controller);
    const error = await this.#send(call, options).then(ignore, (thrown: RpcError) => thrown);
    this.#open.delete(call);
    call.result = { error, tookMs: clock.now() - startMs, runCount: call.runs.length };
    history.log(describeResult(call));
    const isLate = options.timeoutMs !== undefined && call.result.tookMs > options.timeoutMs + deadlineSlackMs;
    if (isLate && !call.isLayered && !this.#environment.has("freezeClient"))
      history.fail({ rule: "a call outlives its deadline", call });
    return call;
  }

  cancel(matches: (call: Call) => boolean): void {
    for (const [call, controller] of this.#open) {
      if (matches(call)) this.resources.host.clock.after(0, () => controller?.abort());
    }
  }

  close(graceMs?: number): Promise<void> {
    this.#closing ??= this.resources.awaitClose(this.client.close({ graceMs }), () => {
      for (const call of this.#open.keys())
        if (!call.isLayered) this.#environment.history.fail({ rule: "a call outlives its closed client", call });
    });
    return this.#closing;
  }

  checkIdle(): Failure[] {
    const { inFlight, waiting, endpoints, calls } = this.client.stats();
    return expectZero("client", {
      inFlight,
      waiting,
      openCalls: endpoints.reduce((sum, { openCalls }) => sum + openCalls, 0),
      uncountedCalls: calls.started - calls.succeeded - calls.failed,
    });
  }

  async #send(call: Call, options: CallOptions): Promise<void> {
    const { client } = this;
    // A scenario calls only those methods that its protocol carries.
    const { methods } = contractOf(this.#environment.protocol) as typeof Work;
    const request = { id: call.id, value: call.handlerMs };
    switch (call.method) {
      case "tell":
        return client.call(methods.tell, request, options);
      case "list":
      case "follow":
        return this.#checkItems(call, client.call(methods[call.method], request, options));
      case "upload":
        return this.#checkReply(call, await client.call(methods.upload, this.#twice(request), options));
      case "side":
        return this.#checkReply(call, await client.call(Side.methods.side, request, options));
      default:
        return this.#checkReply(call, await client.call(methods[call.method], request, options));
    }
  }

  async *#twice(request: Message): AsyncIterable<Message> {
    yield request;
    await this.#environment.sleep(request.value, this.resources.host);
    yield request;
  }

  #checkReply(call: Call, reply: Message): void {
    if (reply.id !== call.id) this.#environment.history.fail({ rule: "a call gets the reply of another", call });
  }

  async #checkItems(call: Call, items: AsyncIterable<Message>): Promise<void> {
    const { history } = this.#environment;
    let count = 0;
    for await (const { id, value } of items) {
      if (id !== call.id || value !== count) history.fail({ rule: "a stream has a wrong item", call });
      count++;
    }
    if (call.method === "follow" || count !== itemCount) history.fail({ rule: "a broken stream looks complete", call });
  }
}
