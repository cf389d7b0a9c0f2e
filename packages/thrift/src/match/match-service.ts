import type { Schema } from "@pipit/codec";
import { type Contract, type ContractMethod, findByName, lastPart, Mismatches } from "@pipit/idl/internal";
import { functionsOf } from "../idl/functions-of.ts";
import type { Thrift, ThriftField, ThriftFunction, ThriftService } from "../idl/model.ts";
import { matchField, matchMembers } from "./match-value.ts";
import { startMatching } from "./matching.ts";
import { findThrown, inferredRequest, inferredSchema } from "./inferred-schema.ts";
import type { MemberPlan, StructPlan } from "./plan.ts";

/** How a contract and a service of the `.thrift` meet. */
export interface ServicePlan {
  readonly service: ThriftService;
  /** By the method's name in the contract. */
  readonly methods: ReadonlyMap<string, MethodPlan>;
}

/** How a method and a function meet. */
export interface MethodPlan {
  /** Its `name` is on the wire, and `oneway` says whether there is a reply. */
  readonly function: ThriftFunction;
  /** The struct of the arguments. */
  readonly request: StructPlan;
  /**
   * Field 0 of the struct of the result. `undefined` for `void`: the struct is then empty, and the contract's value is `{}`, or `undefined`
   * for a oneway function.
   */
  readonly response: MemberPlan | undefined;
  /** The other fields of the result: the declared errors, of which `name` is the one in the contract. */
  readonly errors: readonly MemberPlan[];
}

/** What {@link matchService} finds. */
export interface ServiceMatch {
  /** To be used only if there is no misfit. Undefined if the `.thrift` has no such service. */
  readonly plan: ServicePlan | undefined;
  readonly misfits: readonly string[];
}

/** Matches a contract with the service that is called like the last part of its name. */
export function matchService(contract: Contract, thrift: Thrift): ServiceMatch {
  const name = lastPart(contract.name);
  const services = thrift.files.flatMap((file) => file.services);
  const service = services.find((one) => one.name === name);
  if (service === undefined) {
    const names = services.map((one) => one.name).join(", ") || "none";
    return { plan: undefined, misfits: [`${contract.name}: the .thrift has no service ${name}. It has ${names}`] };
  }
  const misfits = new Mismatches();
  const functions = functionsOf(service);
  const methods = new Map<string, MethodPlan>();
  for (const [key, method] of Object.entries(contract.methods)) {
    const path = `${contract.name}/${key}`;
    const [found, ...more] = findByName(functions, method.name);
    if (found === undefined) {
      const names = functions.map((one) => one.name).join(", ") || "none";
      misfits.add(path, `${name} has no function of this name. It has ${names}`);
    } else if (more.length > 0) {
      misfits.add(path, `it can be ${[found, ...more].map((one) => one.name).join(" and ")} of ${name}`);
    } else methods.set(key, matchMethod(method, found, path, misfits));
  }
  return { plan: { service, methods }, misfits: misfits.texts };
}

/**
 * What of a contract does not fit a `.thrift`, in words. For a test: the list must be empty.
 *
 * @example
 * assert.deepEqual(misfits(Orders, parseThrift(readFileSync("orders.thrift", "utf8"))), []);
 */
export function misfits(contract: Contract, thrift: Thrift): readonly string[] {
  return matchService(contract, thrift).misfits;
}

function matchMethod(method: ContractMethod, found: ThriftFunction, path: string, misfits: Mismatches): MethodPlan {
  const { kind, idempotency } = method;
  if (kind !== "unary" && kind !== "oneway") misfits.add(path, "Thrift has no streams");
  else if ((kind === "oneway") !== found.oneway) {
    misfits.add(path, `the contract has ${kind}, the .thrift has ${found.oneway ? "oneway" : "a reply"}`);
  }
  if (idempotency === "once") {
    misfits.add(path, "Thrift has no place for the key by which a server knows a repeated once call");
  }
  const errors = Object.entries(method.errors).flatMap(([name, source]): MemberPlan[] => {
    const where = `${path} error ${name}`;
    const field = findThrown(found.throws, name);
    if (field !== undefined) return [matchOne(source, field, name, where, misfits)];
    misfits.add(where, `${found.name} throws no exception of this name`);
    return [];
  });
  return {
    function: found,
    request: matchRequest(method.request, found, `${path} request`, misfits),
    response: matchResponse(method, found, `${path} reply`, misfits),
    errors,
  };
}

/** Matches a type with one field, such as that of the reply. */
function matchOne(source: unknown, field: ThriftField, name: string, path: string, misfits: Mismatches): MemberPlan {
  const matching = startMatching(source, misfits, () => inferredSchema(field.type));
  return matchField(matching, { name, of: matching.schema }, field, path);
}

/** The request is a struct of the arguments, or the value of the only one. */
function matchRequest(
  source: unknown,
  { name, arguments: fields }: ThriftFunction,
  path: string,
  misfits: Mismatches,
): StructPlan {
  const matching = startMatching(source, misfits, () => inferredRequest(fields));
  const { schema } = matching;
  const [only, ...more] = fields;
  const isOne = only !== undefined && more.length === 0;
  if (typeof schema === "object" && schema.type === "struct") {
    const isStruct = typeof only?.type === "object" && only.type.kind === "struct";
    const hasArgument = schema.fields.some((field) => findByName(fields, field.name, field.aliases).length > 0);
    if (!isOne || !isStruct || hasArgument) {
      const members = matchMembers(matching, schema.fields, { name, fields }, path);
      return { kind: "struct", name, form: "object", members };
    }
  }
  if (!isOne) misfits.add(path, `${name} has ${fields.length} arguments, so the request must be a struct with these`);
  const members = isOne ? [matchField(matching, { name: only.name, of: schema }, only, path)] : [];
  return { kind: "struct", name, form: "value", members };
}

function matchResponse(
  { kind, response }: ContractMethod,
  { returns }: ThriftFunction,
  path: string,
  misfits: Mismatches,
): MemberPlan | undefined {
  if (kind === "oneway") return undefined;
  if (returns !== "void") {
    const success: ThriftField = { ...resultField, type: returns };
    return matchOne(response, success, "success", path, misfits);
  }
  const { schema } = startMatching(response, misfits, () => emptyStruct);
  const isEmpty = typeof schema === "object" && schema.type === "struct" && schema.fields.length === 0;
  if (!isEmpty) misfits.add(path, "the .thrift has void, for which a contract has struct({})");
  return undefined;
}

const emptyStruct: Schema = { type: "struct", fields: [] };

/** What a function returns is field 0 of the struct of its result. */
const resultField: Omit<ThriftField, "type"> = {
  name: "success",
  id: 0,
  hasId: true,
  requiredness: "default",
  default: undefined,
  doc: "",
  annotations: new Map(),
  span: { start: 0, end: 0 },
};
