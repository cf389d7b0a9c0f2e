// Tested in packages/http/test/heartbeats.test.ts and packages/http/test/quiet-subscriptions.test.ts.
import { Metadata, RpcError } from "@pipit/core";
import { eachValue } from "@pipit/core/internal";
import { isSendable } from "@pipit/grpc/internal";
import { lateMetadataParameter } from "../../rules/heartbeats.ts";
import { headerFields } from "./metadata-fields.ts";
import type { Responder } from "./responders.ts";

/**
 * The metadata that can still reach a client after the response headers, in a heartbeat. A browser or a cookie jar takes
 * cookies only from the headers, and a page's script must not read an `HttpOnly` cookie from the body.
 */
export type LateMetadata = "all" | "all but cookies" | "none";

/** Response headers that a quiet stream sends before its handler has finished its metadata. */
export class EarlyHeaders {
  readonly #late: LateMetadata;
  readonly #sent = new Metadata();

  /** Sends the headers, with the part of the handler's metadata so far that may not be able to follow. */
  constructor(responder: Responder, late: LateMetadata, soFar: Metadata | undefined) {
    this.#late = late;
    for (const [name, value] of eachValue(soFar ?? new Metadata())) {
      // An invalid value fails the call when the handler sends its metadata.
      if ((late === "none" || name === "set-cookie") && isSendable(name, value)) this.#sent.append(name, value);
    }
    responder.sendHeaders(headerFields(this.#sent), late === "none" ? "" : lateMetadataParameter);
  }

  /** The part of the final metadata that the headers lack. @throws RpcError `unavailable` if it cannot follow */
  restOf(metadata: Metadata): Metadata {
    const rest = new Metadata();
    for (const [name, value] of eachValue(metadata)) {
      if (this.#sent.getAll(name).includes(value)) continue;
      if (this.#late === "none" || (this.#late === "all but cookies" && name === "set-cookie")) throw tooLate(name);
      rest.append(name, value);
    }
    return rest;
  }
}

function tooLate(name: string): RpcError {
  return new RpcError(
    "unavailable",
    `The reply metadata "${name}" came too late for this client: a quiet stream sends its headers after 5 s. ` +
      "Set it earlier. Behind a gateway, also call context.sendMetadata() in the backend",
  );
}
