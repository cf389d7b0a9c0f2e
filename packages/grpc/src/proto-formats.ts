import { type Method, RpcError, type Service } from "@pipit/core";
import { ownsBuffer } from "@pipit/core/internal";
import { propertyName } from "@pipit/idl/internal";
import { matchService, type Proto } from "@pipit/protobuf";
import { messageCodec } from "@pipit/protobuf/internal";
import type { MessageFormat } from "@pipit/connection/unstable";
import type { Reflection } from "./services/reflection.ts";
import type { Formats, FoundMethod, Lookup, MethodFormat } from "./formats/formats.ts";
import { messagePrefixBytes } from "./rules/envelope.ts";
import { checkFormat } from "./services/health.ts";

/** Wraps a method lookup so that it also tries the contract's spelling of a name: `sayHello` for `SayHello`. */
function toContract(lookup: Lookup): Lookup {
  return (service, name) => lookup(service, name) ?? lookup(service, propertyName(name));
}

/** Provides each method's gRPC path and Protobuf codecs, by matching contracts with `.proto` files by name. */
export class ProtoFormats implements Formats {
  readonly #protos: readonly Proto[];
  readonly #reflection: Reflection | undefined;
  readonly #known = new WeakMap<Method, MethodFormat>();

  constructor(protos: readonly Proto[], reflection?: Reflection) {
    this.#protos = protos;
    this.#reflection = reflection;
  }

  prepare(services: readonly Service[]): void {
    const known = services.filter(({ name }) => this.#protoOf(name) !== undefined);
    if (services.length > 0 && known.length === 0) {
      const theirs = this.#protos.flatMap((proto) => [...proto.services.keys()]);
      const ours = services.map(({ name }) => name);
      throw incompatible(`it defines ${theirs.join(", ") || "no services"}, but the server has ${ours.join(", ")}`);
    }
    const mismatches = known.flatMap(
      (service) => matchService(service, this.#protoOf(service.name) as Proto, this.#protos).mismatches,
    );
    if (mismatches.length > 0) throw incompatible(mismatches.join("; "));
  }

  /** Whether one of the loaded `.proto` files defines the service. */
  has(service: string): boolean {
    return this.#protoOf(service) !== undefined;
  }

  of(method: Method): MethodFormat {
    let format = this.#known.get(method);
    if (format === undefined) this.#known.set(method, (format = this.#match(method)));
    return format;
  }

  find(path: string, lookup: Lookup): FoundMethod | undefined {
    const [, service = "", name = "", ...rest] = path.split("/");
    const found = rest.length > 0 ? undefined : this.#protoOf(service)?.services.get(service);
    if (!found?.methods.some((method) => method.name === name)) return this.#reflection?.find(path, toContract(lookup));
    const method = toContract(lookup)(service, name);
    return method === undefined ? undefined : { method, format: this.of(method) };
  }

  #protoOf(service: string): Proto | undefined {
    return this.#protos.find(({ services }) => services.has(service));
  }

  #match(method: Method): MethodFormat {
    const { service, name, request, response, errors } = method;
    if (service === "pipit.Health") return checkFormat();
    const proto = this.#protoOf(service) ?? this.#protos[0];
    const { plan, mismatches } = matchService(
      { name: service, methods: { [name]: method } },
      proto as Proto,
      this.#protos,
    );
    const matched = plan?.methods.get(name);
    if (matched === undefined || mismatches.length > 0) {
      throw incompatible(mismatches.join("; "));
    }
    const declared = errors as Readonly<Record<string, unknown>>;
    return {
      path: `/${service}/${matched.method.name}`,
      request: withViews(request, messageCodec(request, matched.request)),
      response: withViews(response, messageCodec(response, matched.response)),
      errors: new Map(
        Array.from(matched.errors, ([error, { message, value }]) => [
          error,
          { type: message.name, format: messageCodec(declared[error], value) },
        ]),
      ),
    };
  }
}

/**
 * Wraps the codec of a `bytes` message to decode it as a view, without a copy, if nothing else shares its buffer.
 *
 * @param type the message type in the contract
 */
function withViews(type: unknown, codec: ReturnType<typeof messageCodec>): MessageFormat {
  if ((type as { readonly schema?: unknown } | undefined)?.schema !== "bytes") return codec;
  return {
    encodeTo: (writer, value) => codec.encodeTo(writer, value),
    decodeFrom: (reader) => codec.decodeFrom(reader, { views: ownsBuffer(reader, messagePrefixBytes) }),
  };
}

function incompatible(why: string): RpcError {
  return new RpcError("failed_precondition", `The contract is incompatible with the .proto: ${why}`, { handled: "no" });
}
