import type { Proto, ProtoMethod } from "@pipit/protobuf";
import { inferredSchema } from "@pipit/protobuf/internal";
import type { MethodDescription, ServiceDescription } from "@pipit/server";
import { methodName } from "../contract-writer.ts";
import { withRefs } from "../with-refs.ts";

/** The services of a `.proto`, as servers describe theirs. */
export function describeProto(proto: Proto): readonly ServiceDescription[] {
  return Array.from(proto.services.values(), ({ name, methods }) => ({ name, methods: methods.map(describeMethod) }));
}

function describeMethod({
  name,
  request,
  response,
  requestStream,
  responseStream,
  idempotency,
}: ProtoMethod): MethodDescription {
  const kind = requestStream ? (responseStream ? "bidi" : "client_stream") : responseStream ? "server_stream" : "unary";
  return {
    name: methodName(name),
    kind,
    idempotency,
    // In Protobuf a field may be left out, and then has its zero value. Replies are printed with these.
    request: withRefs(inferredSchema(request), true),
    response: withRefs(inferredSchema(response)),
    errors: {},
  };
}
