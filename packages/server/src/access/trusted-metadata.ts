// Tested in test/integration/browser/upgrade.test.ts.
import { Metadata, RpcError } from "@pipit/core";
import { eachValue } from "@pipit/core/internal";
import { userHeader } from "../call/metadata/user-header.ts";

/**
 * The metadata that `identify` gets for a call on a WebSocket. It lacks the names that only the call has set, because a
 * proxy cannot strip those. Changes also apply to the call's metadata, as on other transports.
 */
export class TrustedMetadata extends Metadata {
  readonly #all: Metadata;
  #withheldName: string | undefined;

  /** @param all the metadata that the call's handler gets */
  constructor(trusted: Metadata, all: Metadata) {
    super();
    this.#all = all;
    for (const [name, value] of eachValue(trusted)) super.append(name, value);
    super.delete(userHeader);
  }

  override get(name: string): string | Uint8Array | undefined {
    const value = super.get(name);
    if (value === undefined && this.#all.has(name)) this.#withheldName ??= name;
    return value;
  }

  override set(name: string, value: string | Uint8Array): this {
    this.#all.set(name, value);
    return super.set(name, value);
  }

  override append(name: string, value: string | Uint8Array): this {
    if (super.get(name) === undefined) return this.set(name, value);
    this.#all.append(name, value);
    return super.append(name, value);
  }

  override delete(name: string): boolean {
    this.#all.delete(name);
    return super.delete(name);
  }

  /** @throws RpcError if a name was read that only the call has set. Otherwise a default would apply unnoticed */
  assertNothingWithheld(): void {
    if (this.#withheldName === undefined) return;
    throw new RpcError(
      "invalid_argument",
      `On a WebSocket, identify cannot read "${this.#withheldName}" from a call's metadata. ` +
        "Send a token in authorization, and other values in the request",
    );
  }
}
