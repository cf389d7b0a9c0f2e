import { toCodecError } from "@pipit/codec/internal";
import { type CallAcceptor, RpcError } from "@pipit/core";
import { beginDecoding, endDecoding, tooLargeError } from "@pipit/core/internal";
import { type Attachments, toAttachments } from "../calls/attachments.ts";
import { genericNames, type Invocation, unwrapGeneric } from "../calls/find-method.ts";
import { isGenerated, lookUpJavaName, typesOfDescriptor } from "../calls/signatures.ts";
import { HessianReader } from "../hessian/hessian-reader.ts";
import type { Frame } from "./frames.ts";

/** A parsed request, whose arguments are not yet converted to the contract's types. */
export interface ReadRequest {
  readonly invocation: Invocation;
  /** Whether the request is a Dubbo generic call, which wraps the real method name and arguments in `$invoke`. */
  readonly isGeneric: boolean;
  readonly attachments: Attachments;
  readonly version: string | undefined;
  /** Whether the client reads attachments of replies. */
  readonly readsAttachments: boolean;
  /** The call's arguments as received, still encoded in Hessian2. A view of the frame. */
  readonly argumentBytes: Uint8Array;
}

/**
 * Matches the Dubbo protocol versions (2.0.2 to 2.0.99) whose clients can read attachments in replies. Higher numbers
 * do not match, because some old clients send their release number, such as 2.5.3, as the version.
 */
const withReplyAttachments = /^2\.0\.(?:[2-9]|\d\d)$/;

/** Parses a request frame. @throws RpcError `invalid_argument` if the frame is malformed */
export function readRequest(
  { bytes, start, end }: Pick<Frame, "bytes" | "start" | "end">,
  acceptor: Pick<CallAcceptor, "lookup">,
): ReadRequest {
  let from = new HessianReader(bytes, start, end);
  const outer = beginDecoding();
  try {
    const protocol = from.readText() ?? "";
    const service = from.readText() ?? "";
    const version = from.readText();
    const name = from.readText() ?? "";
    const types = typesOfDescriptor(from.readText() ?? "");
    const before = from.pos;
    // Only strings precede the arguments, so a new reader needs nothing from the first.
    if (isGenerated(lookUpJavaName(acceptor.lookup.bind(acceptor), service, name)))
      from = new HessianReader(bytes, before, end, true);
    const given = types.map(() => from.read());
    const argumentBytes = bytes.subarray(before, from.pos);
    const attachments = toAttachments(from.isAtEnd ? undefined : from.read());
    return {
      invocation: unwrapGeneric({ service, name, types, given }),
      isGeneric: genericNames.has(name),
      attachments,
      version,
      readsAttachments: withReplyAttachments.test(protocol),
      argumentBytes,
    };
  } catch (error) {
    const { message } = toCodecError(error, from.pos - start);
    throw (
      tooLargeError("Request") ??
      new RpcError("invalid_argument", `Request ${message}`, { cause: error, handled: "no" })
    );
  } finally {
    endDecoding(outer);
  }
}
