/** Gets contracts from the server itself, or from a file. */
import type { PipitClient } from "@pipit/client";
import { codecFromSchema } from "@pipit/codec";
import {
  bidi,
  clientStream,
  type Idempotency,
  isRpcError,
  type Method,
  type MethodKind,
  oneway,
  serverStream,
  type Service,
  service,
  unary,
} from "@pipit/core";
import { Reflection, type ServiceDescription } from "@pipit/server";
import type { Schema } from "@pipit/codec";
import { findByName } from "@pipit/idl/internal";
import { type CommandOptions, UsageError } from "./command-line.ts";
import type { ContractModule } from "./idl/format.ts";
import { importModule } from "./import-module.ts";

/**
 * The contracts of the server that `client` calls.
 *
 * @throws UsageError if the server has no reflection
 */
export async function contractsOfServer(
  client: PipitClient,
  { metadata }: CommandOptions,
): Promise<readonly Service[]> {
  const { services } = await requireReflection(client.call(Reflection.methods.list, {}, { metadata }));
  return services.map(contractOf);
}

/** The reply of a method of `Reflection`. @throws UsageError if the server does not have it */
export async function requireReflection<T>(reply: Promise<T>): Promise<T> {
  try {
    return await reply;
  } catch (error) {
    if (!isRpcError(error) || error.code !== "unimplemented") throw error;
    throw new UsageError(
      "This server does not describe itself: start it with createServer({ reflection: true }), or give its contract with --contract FILE",
    );
  }
}

/** The contracts that a module exports. @throws UsageError if it cannot be loaded, or exports none */
export async function contractsOfFile(path: string): Promise<readonly Service[]> {
  return (await moduleOfFile(path)).contracts;
}

/** The contracts that a module exports, and the names of its codecs. @throws UsageError as {@link contractsOfFile} */
export async function moduleOfFile(path: string): Promise<ContractModule> {
  let exported: object;
  try {
    exported = await importModule(path);
  } catch (error) {
    throw new UsageError(`Cannot load ${path}: ${(error as Error).message}`, { cause: error });
  }
  const contracts = Object.values(exported).filter(isContract);
  if (contracts.length === 0) throw new UsageError(`${path} exports no contract, which is what service(…) returns`);
  const names = new Map<unknown, string>();
  for (const [name, value] of Object.entries(exported)) {
    const def = (value as { readonly "~def"?: unknown } | undefined)?.["~def"];
    if (def === undefined || name === "default") continue;
    for (const key of [value, def]) if (!names.has(key)) names.set(key, name);
  }
  return { contracts, names };
}

/**
 * Finds a method by `SERVICE/NAME`, where SERVICE may be only the last part of the service's name, and NAME as a `.proto` writes it: `SayHello` for
 * `sayHello`.
 *
 * @throws UsageError with the names of all methods
 */
export function findMethod(contracts: readonly Service[], name: string): Method {
  const [serviceName = "", methodName = ""] = name.split("/");
  const methods = findServices(contracts, serviceName).flatMap((contract) => Object.values(contract.methods));
  const [method, ...others] = findByName(methods, methodName);
  if (method !== undefined && others.length === 0) return method;
  throw new UsageError(`There is no method "${name}"; there are ${methods.map(fullName).join(", ")}`);
}

/** The services with this name, or whose name ends with `.` and this. All of them without a name. @throws UsageError if there is none */
export function findServices(contracts: readonly Service[], name: string | undefined): readonly Service[] {
  const found = contracts.filter((one) => name === undefined || one.name === name || one.name.endsWith(`.${name}`));
  if (found.length > 0 || name === undefined) return found;
  throw new UsageError(`There is no service "${name}"; there are ${contracts.map((one) => one.name).join(", ")}`);
}

function fullName(method: Method): string {
  return `${method.service}/${method.name}`;
}

function isContract(value: unknown): value is Service {
  const { name, methods } = Object(value) as Partial<Service>;
  return typeof name === "string" && typeof methods === "object";
}

/** The type of a message for which the server gives no schema. */
const unchecked = {
  "~standard": { version: 1, vendor: "pipit", validate: (value: unknown) => ({ value }) },
} as const;

type MethodFactory = (request: unknown, response: unknown, options: object) => Method;

const methodFactories = {
  unary,
  server_stream: serverStream,
  client_stream: clientStream,
  bidi,
  oneway: (request: typeof unchecked, _response: unknown, { idempotency }: { readonly idempotency: Idempotency }) =>
    oneway(request, { idempotency }),
} as unknown as Readonly<Record<MethodKind, MethodFactory>>;

/** Builds the contract from a description. */
export function contractOf({ name, methods }: ServiceDescription): Service {
  const messageTypeOf = (schema: unknown): unknown =>
    schema === undefined ? unchecked : codecFromSchema(schema as Schema);
  const members = methods.map(({ name: method, kind, idempotency, request, response, errors }) => {
    const declared = Object.entries(errors).map(([error, { data }]) => [error, messageTypeOf(data)]);
    const options = { idempotency, errors: Object.fromEntries(declared) as object };
    return [method, methodFactories[kind as MethodKind](messageTypeOf(request), messageTypeOf(response), options)];
  });
  return service(name, Object.fromEntries(members) as Record<string, Method>);
}
