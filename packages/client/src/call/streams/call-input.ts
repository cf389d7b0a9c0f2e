import { RpcError } from "@pipit/core";
import { isPrintableError } from "@pipit/core/internal";
import { runForCall } from "../state/call-scope.ts";
import type { Call } from "../state/call.ts";
import type { InputSink } from "../input-pump.ts";
import { startStreamTimeout } from "../waiting/stream-timeout.ts";

/** Sends the requests of a streaming call on the stream of its current attempt. */
export class CallInput implements InputSink {
  readonly #call: Call;

  constructor(call: Call) {
    this.#call = call;
  }

  get writable(): boolean {
    const { state, latest, rare } = this.#call;
    return state === "sent" && rare?.stream?.accepted === latest && latest?.stream?.writable === true;
  }

  send(item: unknown): void {
    this.#call.latest?.stream?.send(item);
  }

  onInputEnd(): void {
    const call = this.#call;
    const stream = call.useStream();
    stream.inputEnded = true;
    if (stream.accepted !== call.latest) return; // `beginInput` ends the next attempt
    call.latest?.stream?.endInput();
    if (!call.plan.streamsOutput && stream.hasStreamTimeout) startStreamTimeout(call);
  }

  onInputError(error: unknown): void {
    const text = isPrintableError(error) ? `: ${error.message}` : "";
    this.#call.cancel(new RpcError("cancelled", `The iterable of request messages threw${text}`, { cause: error }));
  }

  onUnsendable(error: unknown): void {
    this.#call.cancel(RpcError.from(error));
  }
}

/** Starts sending the request stream once a server has accepted the call, and stops the timeout for acceptance. */
export function beginInput(call: Call): void {
  const stream = call.useStream();
  if (stream.accepted === call.latest) return;
  stream.accepted = call.latest;
  stream.sentRequests = undefined;
  stream.timer?.stop();
  if (stream.inputEnded) new CallInput(call).onInputEnd();
  else pullInput(call);
}

/** Sends requests from the caller's stream while flow control allows. */
export function pullInput(call: Call): void {
  const input = call.rare?.stream?.input;
  if (input !== undefined) runForCall(call, () => input.pull());
}

/** Stops reading the request stream when the call has ended. */
export function stopInput(call: Call): void {
  const { timer, input } = call.useStream();
  timer?.stop();
  if (input !== undefined) runForCall(call, () => input.stop());
}
