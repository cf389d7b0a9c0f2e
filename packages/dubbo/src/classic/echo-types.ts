import { RpcError } from "@pipit/core";
import { rawMessages } from "@pipit/connection/unstable";
import { MethodTypes } from "../calls/method-types.ts";
import type { HessianWriter } from "../hessian/hessian-writer.ts";
import type { ReadRequest } from "./read-request.ts";

/** The messages of one `$echo` call: the encoded argument, so that Java gets back the very classes that it sent. */
export class EchoTypes extends MethodTypes {
  readonly #argument: Uint8Array;

  /** @throws RpcError `invalid_argument` unless the call has one argument */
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
