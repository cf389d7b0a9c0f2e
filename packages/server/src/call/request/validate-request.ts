// Tested in test/integration/validation/validation.test.ts.
import { isRpcError, RpcError } from "@pipit/core";
import {
  type Admission,
  describeIssues,
  invalidRequestError,
  isCodec,
  issuesDetail,
  type ItemStream,
  maxFewPromises,
  type Validator,
  withErrorId,
} from "@pipit/core/internal";
import type { Validation } from "@pipit/codec/internal";
import { isAbort } from "../errors/caller-error.ts";
import type { ServerCall } from "../server-call.ts";
import { withoutUnknownFields } from "../unknown-fields.ts";
import { holdValidation, mustWaitToValidate, waitToValidate } from "../memory/request-memory.ts";

/** A validated request, wrapped in an object so that a request with a `then` field is not mistaken for a promise. */
export interface ValidRequest {
  readonly value: unknown;
}

/**
 * Validates a request in the context of its call. If the call is cancelled, a returned promise rejects when the
 * validator settles, or after `hookGraceMs`. Until then the call keeps its concurrency slot, as in `awaitHook`.
 *
 * @throws RpcError for the caller, and rejects with nothing else
 */
export function validateRequest(
  call: ServerCall,
  validator: Validator,
  received: unknown,
): ValidRequest | Promise<ValidRequest> {
  const counted = admit(call, validator, received);
  const mayHoldUnknownFields = counted.size.hasBytes && !isCodec(validator.unvalidated);
  const request =
    mayHoldUnknownFields && call.incoming.keepsUnknownFields !== true ? withoutUnknownFields(received) : received;
  const admission = Object.is(request, received) ? counted : admit(call, validator, request);
  return mustWaitToValidate(admission)
    ? waitToValidate(call, admission, () => validateNow(call, validator, request, admission))
    : validateNow(call, validator, request, admission);
}

function admit(call: ServerCall, validator: Validator, request: unknown): Admission {
  try {
    return validator.admit(request, call.core.maxRequestValues);
  } catch (thrown) {
    throw validatorFailure(call, thrown);
  }
}

function validateNow(
  call: ServerCall,
  validator: Validator,
  request: unknown,
  admission: Admission,
): ValidRequest | Promise<ValidRequest> {
  let result: Validation;
  try {
    result = call.run(() => validator.validate(request, admission));
  } catch (thrown) {
    holdWeight(call, admission)?.();
    throw validatorFailure(call, thrown);
  }
  if (!(result instanceof Promise)) return requireValid(call, result);
  const settled = awaitValidation(call, result);
  const release = holdWeight(call, admission);
  if (release !== undefined) settled.then(release, release);
  return settled;
}

/** How long the functions that a failed validation has left running keep its weight. They may never end. */
const maxAbandonedMs = 30_000;

/** Counts a validation in its queue, if it waits for much. Returns the function to call when it has its outcome. */
function holdWeight({ core }: ServerCall, admission: Admission): (() => void) | undefined {
  const { meter, weight } = admission;
  if (weight <= maxFewPromises) return undefined;
  const release = holdValidation(admission);
  return () => {
    const stopTimer = core.clock.after(maxAbandonedMs, end, { background: true });
    function end(): void {
      stopTimer();
      meter.whenIdle(() => undefined);
      release();
    }
    meter.whenIdle(end);
  };
}

function awaitValidation(call: ServerCall, pending: Promise<Awaited<Validation>>): Promise<ValidRequest> {
  return new Promise((resolve, reject) => {
    const { clock, hookGraceMs } = call.core;
    let stopTimer: (() => void) | undefined;
    const dependent = {
      onParentCancelled(reason: RpcError): void {
        stopTimer = clock.after(hookGraceMs, () => reject(reason), { background: true });
      },
    };
    call.addDependent(dependent);
    pending
      .then(
        (settled) => requireValid(call, settled),
        (thrown: unknown) => Promise.reject(validatorFailure(call, thrown)),
      )
      .finally(() => {
        call.removeDependent(dependent);
        stopTimer?.();
        if (call.cancelled !== undefined) throw call.cancelled;
      })
      .then(resolve, reject);
  });
}

function requireValid(call: ServerCall, result: Awaited<Validation>): ValidRequest {
  if (result.issues === undefined) return result;
  throw invalidRequestError(describeIssues(result.issues), issuesDetail(result.issues, call.incoming.protocol));
}

/** Converts a validator's exception to the caller's error. Only an `RpcError` is exposed; others are just logged. */
function validatorFailure(call: ServerCall, thrown: unknown): RpcError {
  if (isRpcError(thrown)) return call.core.toCallerError(call, thrown);
  const id = call.core.createId();
  if (!isAbort(call, thrown)) call.core.reportError(call, thrown, id);
  return new RpcError("internal", withErrorId("Request could not be validated: the validator threw", id));
}

/** Adds the position of an invalid item to its error. The paths of the issues stay relative to the item. */
function locate(error: RpcError, index: number): RpcError {
  if (error.code !== "invalid_argument") return error;
  return RpcError.with(error, `${error.message} (stream item at index ${index})`, {});
}

/**
 * A stream of requests that are validated one at a time, when the handler reads them. A slow validator therefore
 * applies backpressure as a slow handler does. An invalid request ends the call, and the handler's loop throws.
 */
export class ValidatedRequests implements AsyncIterableIterator<unknown> {
  readonly #call: ServerCall;
  readonly #validator: Validator;
  readonly #items: ItemStream<unknown>;
  /** The promise of the previous `next()` call, which the next one awaits so that concurrent reads settle in order. */
  #previous: Promise<unknown> = Promise.resolve();
  #readCount = 0;

  constructor(call: ServerCall, validator: Validator, items: ItemStream<unknown>) {
    this.#call = call;
    this.#validator = validator;
    this.#items = items;
  }

  [Symbol.asyncIterator](): this {
    this.#items[Symbol.asyncIterator]();
    return this;
  }

  next(): Promise<IteratorResult<unknown, undefined>> {
    const step = this.#previous.then(() => this.#read());
    this.#previous = step.catch(() => undefined);
    return step;
  }

  return(): Promise<IteratorResult<unknown, undefined>> {
    return this.#items.return();
  }

  throw(error?: unknown): Promise<IteratorResult<unknown, undefined>> {
    return this.#items.throw(error);
  }

  async #read(): Promise<IteratorResult<unknown, undefined>> {
    const index = this.#readCount++;
    try {
      // An item that has stayed encoded is refused here.
      const step = await this.#items.next();
      if (step.done === true) return step;
      const { value } = await validateRequest(this.#call, this.#validator, step.value);
      return { value, done: false };
    } catch (thrown) {
      if (thrown === this.#call.cancelled) throw thrown;
      const error = locate(RpcError.from(thrown), index);
      this.#call.cancel(RpcError.with(error, error.message, { handled: "yes" }));
      await this.#items.return();
      throw error;
    }
  }
}
