import { methodNames } from "@pipit/formats/internal";
import type { Proto, ProtoMethod } from "@pipit/protobuf";
import { inferredSchema } from "@pipit/protobuf/internal";
import type { MethodDescription, ServiceDescription } from "@pipit/server";
import { withRefs } from "../with-refs.ts";
import { kindOf } from "./proto-model.ts";

/** Describes the services of a `.proto` file in the format of Pipit's server reflection. */
export function describeProto(proto: Proto): readonly ServiceDescription[] {
  return Array.from(proto.services.values(), ({ name, methods }) => {
    const names = methodNames(methods);
    return { name, methods: methods.map((method, i) => describeMethod(method, names[i] as string)) };
  });
}

function describeMethod(method: ProtoMethod, name: string): MethodDescription {
  return {
    name,
    kind: kindOf(method),
    idempotency: method.idempotency,
    // Protobuf lets a sender omit any field. Responses are printed with the zero values filled in.
    request: withRefs(inferredSchema(method.request), true),
    response: withRefs(inferredSchema(method.response)),
    errors: {},
  };
}
