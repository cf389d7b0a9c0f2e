/* oxlint-disable no-restricted-imports -- these are the functions behind `pipit export`, which no package exports */
import assert from "node:assert/strict";
import { clientStream, type Method, type Service, serverStream, service, string, struct, unary } from "pipit";
import { type Proto, parseProto } from "pipit/protobuf";
import { parseThrift, type Thrift } from "pipit/thrift";
import { z } from "zod";
import type { IdlFormat } from "../../../cli/src/idl/format.ts";
import { protoFormat } from "../../../cli/src/idl/proto/proto-format.ts";
import { thriftFormat } from "../../../cli/src/idl/thrift/thrift-format.ts";
import type { Untyped } from "../support/random-schemas.ts";
import type { FieldType, SchemaKind } from "./field-types.ts";

/** The part of a call that carries the value. `once` is the reply of a call that is then repeated with its key. */
export type Place = "request" | "reply" | "error" | "requestItem" | "replyItem" | "once";

/** A service with a method for each place and type, and the file that `pipit export` writes for it. */
export interface Contract<Idl> {
  readonly service: Service;
  readonly idl: Idl;
}

/** The contracts of one kind of schema. */
export interface Contracts {
  readonly proto: Contract<Proto>;
  /** Has only the places and types that Thrift can carry. */
  readonly thrift: Contract<Thrift>;
}

/** The message in the direction that a case does not test. */
export const blank = { text: "" };

/** Every place. */
export const places: readonly Place[] = ["request", "reply", "error", "requestItem", "replyItem", "once"];

/** The name of the method that carries a type in a place. */
export function methodName(place: Place, type: string): string {
  return place + capitalized(type);
}

/** The name of the declared error whose data has a type. */
export function errorName(type: string): string {
  return `bad${capitalized(type)}`;
}

/** The types of a contract's messages, by name. */
type Types = Readonly<Record<string, Omit<FieldType, "likely">>>;

/** Builds the contracts for some types in both kinds of schema, and exports them. */
export function exportedContracts(types: Types): Readonly<Record<SchemaKind, Contracts>> {
  return contractsOf(types, "zod");
}

/** Builds the contracts in both kinds of schema. Both are served with the files that are exported from the codecs. */
export function contractsFromCodecs(types: Types): Readonly<Record<SchemaKind, Contracts>> {
  return contractsOf(types, "struct");
}

/** @param zodProtoSource the schemas from which the `.proto` of the Zod contract is exported */
function contractsOf(types: Types, zodProtoSource: SchemaKind): Readonly<Record<SchemaKind, Contracts>> {
  const thriftTypes = Object.fromEntries(Object.entries(types).filter(([, { lacksThrift }]) => lacksThrift !== true));
  const overThrift = (kind: Source): Declared => declare(kind, ["request", "reply", "error"], thriftTypes);
  // A `.thrift` file can be exported only from structs. The Zod contract is served with the same file.
  const thriftIdl = parseThrift(exported(thriftFormat, overThrift("thrift file"), "api.thrift"));
  const all = { zod: declare("zod", places, types), struct: declare("struct", places, types) };
  const protoOf = (kind: SchemaKind): Proto => parseProto(exported(protoFormat, all[kind], "api.proto"));
  const ofKind = (kind: SchemaKind, idl: Proto): Contracts => ({
    proto: { service: all[kind].service, idl },
    thrift: { service: overThrift(kind).service, idl: thriftIdl },
  });
  const structProto = protoOf("struct");
  return {
    zod: ofKind("zod", zodProtoSource === "zod" ? protoOf("zod") : structProto),
    struct: ofKind("struct", structProto),
  };
}

/** A service, and the names under which a module would export its schemas. */
interface Declared {
  readonly service: Service;
  readonly names: ReadonlyMap<unknown, string>;
}

/** The schemas of a contract, or the structs from which the `.thrift` file for both kinds is exported. */
type Source = SchemaKind | "thrift file";

function declare(kind: Source, somePlaces: readonly Place[], types: Types): Declared {
  const names = new Map<unknown, string>();
  function message(name: string, fields: Untyped): Untyped {
    const schema: Untyped = kind === "zod" ? z.object(fields) : struct(fields);
    names.set(schema, name).set(schema["~def"] ?? schema, name);
    return schema;
  }
  const Blank = message("Blank", { text: kind === "zod" ? z.string() : string });
  // Safe methods are retried, which shows a failure that one protocol mistakes for an outage.
  const idempotency = "safe";
  const methods: Record<string, Method> = {};
  for (const [type, schemas] of Object.entries(types)) {
    const { isWholeMessage, inThriftFile, struct: codec } = schemas;
    const v = kind === "thrift file" ? (codec ?? inThriftFile) : schemas[kind];
    if (v === undefined) continue;
    const holder = (name: string): Untyped => (isWholeMessage ? v : message(name, { v }));
    const Holder = holder(`Has${capitalized(type)}`);
    const errors = { [errorName(type)]: holder(capitalized(errorName(type))) };
    const byPlace: Record<Place, Untyped> = {
      request: unary(Holder, Blank, { idempotency }),
      reply: unary(Blank, Holder, { idempotency }),
      error: unary(Blank, Blank, { idempotency, errors }),
      requestItem: clientStream(Holder, Blank),
      replyItem: serverStream(Blank, Holder),
      once: unary(Blank, Holder, { idempotency: "once", errors }),
    };
    for (const place of somePlaces) methods[methodName(place, type)] = byPlace[place];
  }
  return { service: service("same.Values", methods), names };
}

/** The `.proto` that `pipit export` writes for a service. */
export function exportedProto(contract: Service): Proto {
  return parseProto(exported(protoFormat, { service: contract, names: new Map() }, "api.proto"));
}

function exported(format: IdlFormat, declared: Declared, path: string): string {
  const module = { contracts: [declared.service], names: declared.names };
  const { text, problems } = format.exportFile(module, path, () => undefined);
  assert.deepEqual(problems, []);
  return text;
}

/** Makes the first letter of a name upper case. */
export function capitalized(name: string): string {
  return name.charAt(0).toUpperCase() + name.slice(1);
}
