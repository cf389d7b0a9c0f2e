import { bidi, clientStream, type Method, serverStream, service, unary, type UntypedService } from "@pipit/core";
import { checkOptions, describeValue } from "@pipit/core/internal";
import { methodNames, readableNames } from "@pipit/formats/internal";
import type { ProtoMethod } from "@pipit/protobuf";
import { losslessCodecs } from "@pipit/protobuf/internal";
import { loadProtos, type ProtoSource } from "./grpc.ts";

/** Options of {@link loadProto}. */
export interface LoadProtoOptions {
  /** Folders to search for imports, like protoc's `-I`. Default: none. */
  readonly includePaths?: readonly string[] | undefined;
  /** The type of decoded 64-bit integers. Default `"bigint"`. */
  readonly int64?: "bigint" | "number" | "string" | undefined;
  /** Whether an absent field decodes to its `[default = …]`. Otherwise it stays absent. Default `true`. */
  readonly defaults?: boolean | undefined;
}

/**
 * Makes untyped contracts from a `.proto` file at run time, for scripts. They behave like those of `pipit generate`.
 *
 * @returns the services of the file and its imports, by full name
 * @throws Error if a file does not exist; SyntaxError, with line and column, if a file is not valid `.proto` syntax
 * @example
 * const kv = createClient({ target, transport: grpc() }).service(loadProto("rpc.proto")["etcdserverpb.KV"]);
 */
export function loadProto(source: ProtoSource, options: LoadProtoOptions = {}): Record<string, UntypedService> {
  checkOptions("loadProto", options, { includePaths: "object", int64: 1, defaults: "boolean" });
  const { includePaths, int64, defaults = true } = options;
  if (![undefined, "bigint", "number", "string"].includes(int64)) {
    throw new TypeError(`loadProto({ int64 }): expected "bigint", "number" or "string", got ${describeValue(int64)}`);
  }
  const [proto] = loadProtos("loadProto", [source], includePaths);
  const idl = { format: "protobuf", files: {}, proto };
  const codecOf = losslessCodecs({ int64, idl, appliesDefaults: defaults });
  const methodOf = ({ request, response, requestStream, responseStream, idempotency }: ProtoMethod): Method => {
    const define = requestStream ? (responseStream ? bidi : clientStream) : responseStream ? serverStream : unary;
    return (define as typeof unary)(codecOf(request), codecOf(response), { idempotency });
  };
  const contracts = Array.from(proto?.services.values() ?? [], ({ name, methods }) => {
    const names = methodNames(methods, readableNames);
    return [name, service(name, Object.fromEntries(methods.map((one, i) => [names[i], methodOf(one)])), { idl })];
  });
  return Object.fromEntries(contracts) as Record<string, UntypedService>;
}
