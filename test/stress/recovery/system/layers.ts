import type { SimulatedHost } from "@pipit/simulation";
import { type Interceptor, type InterceptorReply, type InterceptorRequest, isRpcError, RpcError } from "pipit";
import { RandomChoices } from "../../fuzz/support/random-choices.ts";
import type { Call } from "../history.ts";
import { type Behavior, behaviors } from "../scenario.ts";
import { type Environment, ignore } from "./environment.ts";
import type { Message, MethodName } from "./protocols.ts";

/** One run of an interceptor. */
interface Run {
  readonly call: Call;
  /** Calls `next`. */
  readonly send: () => Promise<InterceptorReply>;
}

type MakeCall = (method: MethodName, handlerMs: number, timeoutMs: number) => Promise<Call>;

/** A client's interceptors and fallback. They act only on the calls that were added, and pass all others on. */
export class Layers {
  readonly interceptors: readonly Interceptor[];
  readonly #environment: Environment;
  readonly #host: SimulatedHost;
  readonly #makeCall: MakeCall;
  readonly #choose: RandomChoices;
  /** An upload has no message by which an interceptor could tell its call. */
  readonly #callsBySignal = new WeakMap<AbortSignal, Call>();
  /** The calls that are in an outbox, and so must not be repeated. */
  readonly #kept = new WeakSet<Call>();

  readonly #behaviors: Readonly<Record<Behavior, (run: Run) => Promise<InterceptorReply>>> = {
    passes: ({ send }) => send(),
    refuses: () => Promise.reject(new RpcError("unauthenticated", "No token")),
    waits: ({ send }) => this.#pause().then(send),
    "calls before": ({ send }) => this.#ownCall().then(send),
    "calls after": (run) => this.#audit(run),
    "times out": ({ send }) => Promise.race([send(), this.#timeout()]),
    "reads ahead": ({ send }) => this.#pause().then(send).then(readAhead),
    retries: (run) => this.#retry(run),
    "keeps in an outbox": (run) => this.#keep(run),
  };

  constructor(environment: Environment, host: SimulatedHost, makeCall: MakeCall) {
    this.#environment = environment;
    this.#host = host;
    this.#makeCall = makeCall;
    this.#choose = new RandomChoices(environment.newRandom());
    this.interceptors = (environment.options.layers ?? []).map(
      (_, index) => (request, next) => this.#intercept(index, request, () => next(request)),
    );
  }

  add(call: Call, signal: AbortSignal): void {
    call.isLayered = true;
    this.#callsBySignal.set(signal, call);
  }

  /** Never answers, since only errors say whether a handler ran. */
  readonly fallback = async (error: RpcError, request: unknown): Promise<never> => {
    const { history } = this.#environment;
    const call = history.calls[(request as Message).id];
    if (!call?.isLayered) throw error;
    const makesCall = this.#choose.chance(0.7);
    history.log(`call ${call.id}: the fallback ${makesCall ? "calls" : "times out"}`);
    await (makesCall ? this.#ownCall() : this.#timeout());
    throw error;
  };

  #intercept(index: number, { signal }: InterceptorRequest, send: Run["send"]): Promise<InterceptorReply> {
    const call = this.#callsBySignal.get(signal);
    if (call === undefined) return send();
    const { history, options } = this.#environment;
    const given = options.layers?.[index] ?? "any";
    const behavior = given === "any" ? this.#choose.of(behaviors) : given;
    history.log(`call ${call.id}: interceptor ${index} ${behavior}`);
    return this.#behaviors[behavior]({ call, send });
  }

  async #audit({ send }: Run): Promise<InterceptorReply> {
    try {
      return await send();
    } finally {
      await this.#ownCall();
    }
  }

  /** Repeats a call once if its error says that no handler has run. */
  async #retry({ call, send }: Run): Promise<InterceptorReply> {
    try {
      return await send();
    } catch (error) {
      // An upload's messages can be read only once.
      if (!isRpcError(error) || error.handled !== "no" || call.method === "upload" || this.#kept.has(call)) throw error;
      if (call.runs.length > 0) {
        const rule = 'an interceptor gets handled: "no" for a call that has run';
        this.#environment.history.fail({ rule, call });
      }
      return this.#pause().then(send);
    }
  }

  #keep({ call, send }: Run): Promise<never> {
    this.#kept.add(call);
    this.#pause().then(send).catch(ignore);
    return Promise.reject(new RpcError("unavailable", "Kept for later"));
  }

  /** Makes another call, and throws its error. With a timeout of 0, that call is never sent. */
  async #ownCall(): Promise<void> {
    const { result } = await this.#makeCall("plain", this.#choose.of([0, 700]), this.#choose.of([0, 300]));
    if (result?.error !== undefined) throw result.error;
  }

  async #timeout(): Promise<never> {
    await this.#pause();
    throw new RpcError("deadline_exceeded", "Too slow");
  }

  #pause(): Promise<void> {
    return this.#environment.sleep(this.#choose.of([0, 2, 50, 900]), this.#host);
  }
}

/** Reads a whole stream before it returns, as a cache does. A stream is sent only when somebody reads it. */
async function readAhead(reply: InterceptorReply): Promise<InterceptorReply> {
  if (!reply.streaming) return reply;
  const items: unknown[] = [];
  for await (const item of reply.messages) items.push(item);
  async function* messages(): AsyncIterable<unknown> {
    yield* items;
  }
  return { ...reply, messages: messages() };
}
