import type { Draft, Reference } from "@pipit/formats/internal";
import { identifierOf } from "../model/options.ts";
import { parseOptionStatement } from "./parse-options.ts";
import type { ProtoMessage, ProtoMethod, ProtoOption, ProtoService } from "../model/proto.ts";
import type { ProtoReader } from "./proto-reader.ts";
import { joinNames, type Scope, type Unlinked } from "../model/unlinked.ts";

/** Parses `service Orders { … }`. */
export function parseService(reader: ProtoReader, outer: Scope, unlinked: Unlinked): ProtoService {
  const first = reader.position;
  reader.expect("service");
  const name = joinNames(outer.name, reader.name("a name for the service"));
  const methods: ProtoMethod[] = [];
  const options: ProtoOption[] = [];
  const scope: Scope = { name, options, parent: outer };
  const headerEnd = reader.open();
  while (!reader.close()) {
    if (reader.token.text === "option") options.push(parseOptionStatement(reader));
    else methods.push(parseMethod(reader, scope, unlinked));
  }
  return { kind: "service", name, file: reader.source.path, methods, ...reader.declaration(first, headerEnd, options) };
}

function parseMethod(reader: ProtoReader, scope: Scope, unlinked: Unlinked): ProtoMethod {
  const first = reader.position;
  reader.expect("rpc");
  const name = reader.name("a name for the method");
  const request = parseMessageType(reader);
  reader.expect("returns");
  const response = parseMessageType(reader);
  const options: ProtoOption[] = [];
  const headerEnd = reader.token.end;
  if (reader.take("{")) while (!reader.close()) options.push(parseOptionStatement(reader));
  else reader.endStatement();
  const method: Draft<ProtoMethod> = {
    name,
    request: unknownMessage,
    response: unknownMessage,
    requestStream: request.isStream,
    responseStream: response.isStream,
    idempotency: idempotencies[identifierOf(options, "idempotency_level") ?? ""] ?? "none",
    ...reader.declaration(first, headerEnd, options),
  };
  unlinked.methods.push({ method, scope, request: request.type, response: response.type });
  return method;
}

const idempotencies: Readonly<Record<string, ProtoMethod["idempotency"]>> = {
  NO_SIDE_EFFECTS: "safe",
  IDEMPOTENT: "idempotent",
};

/** The placeholder for a method's request and response types until their names are resolved. */
const unknownMessage = undefined as unknown as ProtoMessage;

/** Parses a request or response type: `(Order)` or `(stream Order)`. */
function parseMessageType(reader: ProtoReader): { isStream: boolean; type: Reference } {
  reader.expect("(");
  const isStream = reader.tokenAt(1).text !== ")" && reader.take("stream");
  const type = reader.reference("the name of a message");
  reader.expect(")");
  return { isStream, type };
}
