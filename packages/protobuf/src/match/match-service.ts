import { type Contract, type ContractMethod, findByName, lastPart, Mismatches, nameKey } from "@pipit/idl/internal";
import type { Proto, ProtoMessage, ProtoMethod, ProtoService } from "../proto/model/proto.ts";
import { planMessage } from "./match-message.ts";
import type { ValuePlan } from "./plan.ts";

/** How a contract and a service of the `.proto` meet. */
export interface ServicePlan {
  readonly service: ProtoService;
  /** By the method's name in the contract. */
  readonly methods: ReadonlyMap<string, MethodPlan>;
}

/** How a method and an `rpc` meet. */
export interface MethodPlan {
  readonly method: ProtoMethod;
  readonly request: ValuePlan;
  readonly response: ValuePlan;
  /** The messages of declared errors, by the error's name in the contract. */
  readonly errors: ReadonlyMap<string, ErrorPlan>;
}

/** How the data of a declared error travels. */
export interface ErrorPlan {
  readonly message: ProtoMessage;
  readonly value: ValuePlan;
}

/** What {@link matchService} finds. */
export interface ServiceMatch {
  /** To be used only if there is no misfit. Undefined if the `.proto` has no such service. */
  readonly plan: ServicePlan | undefined;
  readonly misfits: readonly string[];
}

/** Matches a contract with the service of the same name. */
export function matchService(contract: Contract, proto: Proto): ServiceMatch {
  const service = proto.services.get(contract.name);
  if (service === undefined) {
    const names = [...proto.services.keys()].join(", ") || "none";
    return { plan: undefined, misfits: [`${contract.name}: the .proto has no service of this name. It has ${names}`] };
  }
  const misfits = new Mismatches();
  const methods = new Map<string, MethodPlan>();
  for (const [name, method] of Object.entries(contract.methods)) {
    const plan = matchMethod(method, `${contract.name}/${name}`, service, proto, misfits);
    if (plan !== undefined) methods.set(name, plan);
  }
  return { plan: { service, methods }, misfits: misfits.texts };
}

/**
 * What of a contract does not fit a `.proto`, in words. For a test: the list must be empty.
 *
 * @example
 * assert.deepEqual(misfits(Greeter, parseProto(readFileSync("greeter.proto", "utf8"))), []);
 */
export function misfits(contract: Contract, proto: Proto): readonly string[] {
  return matchService(contract, proto).misfits;
}

function matchMethod(
  contract: ContractMethod,
  path: string,
  service: ProtoService,
  proto: Proto,
  misfits: Mismatches,
): MethodPlan | undefined {
  const [method, ...more] = findByName(service.methods, contract.name);
  if (method === undefined) {
    const names = service.methods.map(({ name }) => name).join(", ") || "none";
    misfits.add(path, `${service.name} has no method of this name. It has ${names}`);
    return undefined;
  }
  if (more.length > 0) {
    misfits.add(path, `it can be ${[method, ...more].map(({ name }) => name).join(" and ")} of ${service.name}`);
  }
  const expected = streams[contract.kind];
  const actual = streamsOf(method);
  if (expected !== actual) misfits.add(path, `the contract has ${expected}, the .proto has ${actual}`);
  const errors = new Map<string, ErrorPlan>();
  for (const [name, source] of Object.entries(contract.errors)) {
    const message = errorMessage(name, service, proto);
    if (message !== undefined) {
      errors.set(name, { message, value: planMessage(source, message, `${path} error ${name}`, misfits) });
    } else misfits.add(`${path} error ${name}`, "the .proto has no message of this name. `pipit export` adds it", name);
  }
  return {
    method,
    request: planMessage(contract.request, method.request, `${path} request`, misfits),
    response: planMessage(contract.response, method.response, `${path} reply`, misfits),
    errors,
  };
}

const streams = {
  unary: "no stream",
  oneway: "no stream",
  server_stream: "a stream of replies",
  client_stream: "a stream of requests",
  bidi: "streams both ways",
} as const;

function streamsOf({ requestStream, responseStream }: ProtoMethod): (typeof streams)[keyof typeof streams] {
  if (requestStream) return responseStream ? streams.bidi : streams.client_stream;
  return responseStream ? streams.server_stream : streams.unary;
}

/** The message of a declared error: `NotFound` for `notFound`. One in the service's package comes first, then those of `google.rpc`. */
function errorMessage(name: string, service: ProtoService, proto: Proto): ProtoMessage | undefined {
  const found = [...proto.types.values()].filter(
    (type): type is ProtoMessage => type.kind === "message" && nameKey(lastPart(type.name)) === nameKey(name),
  );
  const packageName = service.name.slice(0, -lastPart(service.name).length);
  const inPackage = (wanted: string) => found.find((type) => type.name === wanted + lastPart(type.name));
  return inPackage(packageName) ?? inPackage("google.rpc.") ?? (found.length === 1 ? found[0] : undefined);
}
