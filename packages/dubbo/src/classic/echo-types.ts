import { RpcError } from "@pipit/core";
import { rawMessages } from "@pipit/connection/unstable";
import { MethodTypes } from "../calls/method-types.ts";
import type { HessianWriter } from "../hessian/hessian-writer.ts";
import type { ReadRequest } from "./read-request.ts";

/** Message codec for one call of Dubbo's `$echo`. Replies with the argument's bytes, so Java classes are preserved. */
export class EchoTypes extends MethodTypes {
  readonly #argument: Uint8Array;

  /** Copies the encoded `$echo` argument. @throws RpcError `invalid_argument` unless the call has one argument */
  constructor({ invocation: { given }, argumentBytes }: ReadRequest) {
    super({ request: undefined, response: undefined, errors: {} });
    if (given.length !== 1) {
      throw new RpcError("invalid_argument", `$echo: expected 1 argument, got ${given.length}`, { handled: "no" });
    }
    this.#argument = new Uint8Array(argumentBytes);
  }

  override toRequest(): Uint8Array {
    return this.#argument;
  }

  override writeReply(to: HessianWriter): void {
    rawMessages.encodeTo(to.out, this.#argument);
  }
}
