/** The model of a service `Shop`, whose method `run` carries a message `Order`, which may use an enum `State`. */
import { enumeration, optional, type Service, service, string, struct, unary } from "pipit";
import type { Draws } from "../draws.ts";
import { choiceNames, fieldNames } from "../random-types.ts";

export interface Api {
  /** The message of `run` that is an `Order`. */
  readonly part: "request" | "reply" | "error";
  readonly fields: readonly Field[];
  /** The values of `State`. */
  readonly values: readonly string[];
  /** The methods that a Thrift service has from its ancestors. */
  readonly inherited: readonly string[];
}

export interface Field {
  readonly name: string;
  readonly type: "string" | "State";
  readonly isRequired: boolean;
}

export function drawApi(draws: Draws, inherited: readonly string[]): Api {
  const fields = fieldNames
    .slice(0, 2 + draws.below(3))
    .map((name): Field => ({ name, type: draws.pick(["string", "State"]), isRequired: draws.chance(35) }));
  const values = choiceNames.slice(0, 4 + draws.below(2));
  return { part: draws.pick(["request", "reply", "error"]), fields, values, inherited };
}

export function contractOf({ part, fields, values, inherited }: Api): Service {
  const codecs = { string, State: enumeration(values) };
  const members = fields.map(
    ({ name, type, isRequired }) => [name, isRequired ? codecs[type] : optional(codecs[type])] as const,
  );
  const [order, none] = [struct(Object.fromEntries(members)), struct({})];
  const run = {
    request: unary(order, none),
    reply: unary(none, order),
    error: unary(none, none, { errors: { order } }),
  };
  return service("Shop", { run: run[part], ...Object.fromEntries(inherited.map((name) => [name, unary(none, none)])) });
}
