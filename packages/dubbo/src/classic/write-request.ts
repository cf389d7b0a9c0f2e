import type { Writer } from "@pipit/codec";
import { appendBytes } from "@pipit/codec/internal";
import type { Method, OutgoingCall } from "@pipit/core";
import { methodPathOf, requestAttachments, writeAttachments } from "../calls/attachments.ts";
import type { DubboContext } from "../calls/dubbo-context.ts";
import { chooseName, registeredTarget } from "../calls/provider-target.ts";
import { descriptorOf, genericDescriptor, genericMethod } from "../calls/signatures.ts";
import { HessianWriter } from "../hessian/hessian-writer.ts";
import { assertCanOmitSurplus } from "./surplus-arguments.ts";

/** The version of the protocol that Dubbo 2.7 and 3 speak. */
const protocolVersion = "2.0.2";

/**
 * Writes a call's arguments. They have no back-references to earlier bytes, so they can be encoded in advance.
 *
 * @throws RpcError `invalid_argument` if the request does not match the contract, and `failed_precondition` if it has
 *   an argument beyond the Java signature that cannot be omitted
 */
export function writeArguments(out: Writer, context: DubboContext, method: Method, request: unknown): void {
  const to = new HessianWriter(out);
  const types = context.typesOf(method);
  const signature = context.signatures.of(method);
  if (signature.types === undefined) {
    to.text(signature.name);
    to.null();
    to.list(types.argumentCount, "[object");
  } else if (types.argumentCount > signature.types.length) {
    let remaining = signature.types.length;
    assertCanOmitSurplus(context, method, request);
    return types.writeArguments(to, request, (write) => {
      if (remaining-- > 0) write();
    });
  }
  types.writeArguments(to, request);
}

/**
 * Writes a request body. If the Java parameter types are known, it is a normal call. Otherwise it is a generic call
 * (`$invoke`), for which the provider finds the method by name and builds the objects.
 *
 * @throws RpcError `invalid_argument` if the message or the metadata cannot be sent
 */
export function writeRequest(out: Writer, context: DubboContext, call: OutgoingCall, maxMetadataBytes?: number): void {
  const { method, request, requestBytes } = call;
  const target = registeredTarget(call);
  const version = chooseName(context.version, target?.version);
  const group = chooseName(context.group, target?.group);
  const { name, types } = context.signatures.of(method);
  const attachments = requestAttachments(call, methodPathOf(method.service, name), maxMetadataBytes);
  attachments.set("interface", method.service);
  if (types === undefined) attachments.set("generic", "true");
  if (version !== undefined) attachments.set("version", version);
  if (group !== undefined) attachments.set("group", group);
  // Java looks up the parameter types by the interface in the body, and then the implementation by this attachment.
  if (target !== undefined) attachments.set("path", target.path);
  if (target?.token !== undefined && !attachments.has("token")) attachments.set("token", target.token);
  const to = new HessianWriter(out);
  to.text(protocolVersion);
  to.text(method.service);
  to.text(version ?? "0.0.0");
  to.text(types === undefined ? genericMethod : name);
  to.text(types === undefined ? genericDescriptor : descriptorOf(types));
  if (requestBytes === undefined) writeArguments(out, context, method, request);
  else appendBytes(out, requestBytes);
  writeAttachments(to, attachments, context.attachments, call.metadata);
}
