import type { Schema } from "@pipit/codec";
import { methodNames } from "@pipit/formats/internal";
import type { MethodDescription, ServiceDescription } from "@pipit/server";
import type { Thrift, ThriftFile, ThriftFunction } from "@pipit/thrift";
import { contractName, functionsOf, inferredErrors, inferredRequest, inferredSchema } from "@pipit/thrift/internal";
import { withRefs } from "../with-refs.ts";

const nothing: Schema = { type: "struct", fields: [] };

/** Describes the services of a `.thrift` file, but not of its includes, in the format of Pipit's server reflection. */
export function describeThrift({ files }: Thrift): readonly ServiceDescription[] {
  const main = files[0] as ThriftFile;
  return main.services.map((service) => {
    const functions = functionsOf(service);
    const methods = methodNames(functions).map((name, i) => describeFunction(name, functions[i] as ThriftFunction));
    return { name: contractName(main, service.name), methods };
  });
}

function describeFunction(name: string, described: ThriftFunction): MethodDescription {
  const { arguments: fields, returns, throws, oneway } = described;
  const names = inferredErrors(throws);
  const errors = throws.map(({ type }, i) => [names[i] as string, { data: withRefs(inferredSchema(type)) }] as const);
  return {
    name,
    kind: oneway ? "oneway" : "unary",
    idempotency: "none",
    request: withRefs(inferredRequest(fields)),
    response: withRefs(returns === "void" ? nothing : inferredSchema(returns)),
    errors: Object.fromEntries(errors),
  };
}
