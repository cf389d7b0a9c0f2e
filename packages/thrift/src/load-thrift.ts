import {
  type AnyCodec,
  array,
  bool,
  bytes,
  f64,
  i8,
  i16,
  i32,
  int,
  int64,
  int64String,
  map,
  message,
  openEnumeration,
  optional,
  record,
  set,
  string,
  struct,
  union,
  uuid,
} from "@pipit/codec";
import { type Errors, type MessageSource, type Method, oneway, service, unary, type UntypedService } from "@pipit/core";
import { checkOptions, describeValue } from "@pipit/core/internal";
import { methodNames, readableChoices, readableName, readableNames } from "@pipit/formats/internal";
import { memoize } from "./codec/values/memoize.ts";
import { contractName } from "./idl/contract-name.ts";
import { qualifiedName } from "./idl/describe-type.ts";
import { functionsOf } from "./idl/functions-of.ts";
import type { ThriftEnum, ThriftField, ThriftFile, ThriftFunction, ThriftStruct, ThriftType } from "./idl/model.ts";
import { parsedIdls } from "./idl/parse-thrift.ts";
import { type Int64Form, loadedDefault } from "./loaded-default.ts";
import { inferredErrors, requestOf } from "./match/inferred-schema.ts";
import { load, type ThriftSource } from "./transport/thrift.ts";

/** Options of {@link loadThrift}. */
export interface LoadThriftOptions {
  /** More folders in which included files are searched, like `-I` of Thrift's compiler. */
  readonly includePaths?: readonly string[] | undefined;
  /** The type of decoded `i64` values. With `number`, a value above 2^53 is an error. Default `bigint`. */
  readonly int64?: "bigint" | "number" | "string" | undefined;
  /** Whether an absent field decodes to the default that the file declares. Otherwise it stays absent. Default `true`. */
  readonly defaults?: boolean | undefined;
}

/**
 * Creates the contracts that `pipit generate` would write for a `.thrift` file, at run time and without types. For
 * scripts. `thrift()` needs no file for them.
 *
 * @example const { Orders } = loadThrift("shop.thrift");
 * @returns the file's services by name, after the `*` or `js` namespace if there is one: `shop.v1.Orders`
 * @throws Error if a file does not exist; SyntaxError with line and column if a file cannot be parsed
 */
export function loadThrift(source: ThriftSource, options: LoadThriftOptions = {}): Record<string, UntypedService> {
  checkOptions("loadThrift", options, { includePaths: "object", int64: 1, defaults: "boolean" });
  const form = options.int64 ?? "bigint";
  if (!["bigint", "number", "string"].includes(form)) {
    throw new TypeError(
      `loadThrift({ int64 }): expected bigint, number or string, got ${describeValue(options.int64)}`,
    );
  }
  const thrift = load(source, "loadThrift", options.includePaths);
  const idl = { format: "thrift", files: {} };
  parsedIdls.set(idl, thrift);
  const main = thrift.files[0] as ThriftFile;
  const methodOf = methodMaker(idl, form, options.defaults ?? true);
  const contracts = main.services.map((declared) => {
    const functions = functionsOf(declared);
    const methods = zip(methodNames(functions, readableNames), functions.map(methodOf));
    return service(contractName(main, declared.name), methods, { idl });
  });
  return Object.fromEntries(contracts.map((contract) => [contract.name, contract])) as Record<string, UntypedService>;
}

/** Returns the function that makes the method for a Thrift function. Its methods share the codecs of declared types. */
function methodMaker(idl: object, form: Int64Form, appliesDefaults: boolean): (declared: ThriftFunction) => Method {
  const i64 = { bigint: int64, number: int, string: int64String }[form];
  const leaves = { bool, i8, i16, i32, i64, double: f64, string, binary: bytes, uuid };
  const codecOf = (type: ThriftType): AnyCodec => {
    if (typeof type === "string") return leaves[type];
    if ("name" in type) return declaredCodec(type);
    if (type.kind !== "map") return type.kind === "list" ? array(codecOf(type.of)) : set(codecOf(type.of));
    return type.key === "string" ? record(codecOf(type.of)) : map(codecOf(type.key), codecOf(type.of));
  };
  const declaredCodec = memoize((type: ThriftStruct | ThriftEnum): AnyCodec => {
    if (type.kind === "enum")
      return openEnumeration(
        zip(
          readableChoices(type),
          type.values.map(({ number }) => number),
        ),
      );
    if (type.kind !== "union") return message(lazyMembers(type.fields, fieldOf), { idl: [idl, qualifiedName(type)] });
    return union(
      Object.assign(
        lazyMembers(type.fields, (field) => codecOf(field.type)),
        { $unknown: bytes },
      ),
    );
  });
  const fieldOf = ({ type, requiredness, default: declared }: ThriftField): unknown => {
    if (requiredness === "required") return codecOf(type);
    const absent = appliesDefaults && declared !== undefined ? loadedDefault(declared, type, form) : undefined;
    return absent === undefined ? optional(codecOf(type)) : optional(codecOf(type), { default: absent });
  };
  return ({ arguments: fields, returns, throws, oneway: isOneway }) => {
    const whole = requestOf(fields);
    const request = (whole === undefined ? message(lazyMembers(fields, fieldOf)) : codecOf(whole)) as MessageSource;
    if (isOneway) return oneway(request);
    const errors: Errors = zip(
      inferredErrors(throws, readableName),
      throws.map(({ type }) => codecOf(type)),
    );
    return unary(request, returns === "void" ? struct({}) : codecOf(returns), { errors });
  };
}

/** Returns an object with a getter for each field, so that types may be recursive. */
function lazyMembers(
  fields: readonly ThriftField[],
  memberOf: (field: ThriftField) => unknown,
): Record<string, unknown> {
  const getters = fields.map((field) => ({ enumerable: true, get: () => memberOf(field) }));
  return Object.defineProperties({}, zip(readableNames(fields), getters));
}

function zip<T>(keys: readonly string[], values: readonly T[]): Record<string, T> {
  return Object.fromEntries(keys.map((key, i) => [key, values[i] as T]));
}
