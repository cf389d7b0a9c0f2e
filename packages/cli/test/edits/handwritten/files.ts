/** Random files in styles that no export writes: Thrift with implicit numbers and `extends`, and proto2. */
import type { Transport } from "@pipit/core";
import { grpc } from "pipit/grpc";
import { parseProto } from "pipit/protobuf";
import { parseThrift, thrift } from "pipit/thrift";
import type { IdlFormat } from "../../../src/idl/format.ts";
import { protoFormat } from "../../../src/idl/proto/proto-format.ts";
import { thriftFormat } from "../../../src/idl/thrift/thrift-format.ts";
import type { Draws } from "../draws.ts";
import type { Api } from "./api.ts";

/** What the search needs of Thrift or proto2. */
export interface Language {
  readonly name: "thrift" | "proto2";
  readonly format: IdlFormat;
  /** Writes a file that declares `api`. */
  write(api: Api, draws: Draws): string;
  /** The number of each field and enum value, by paths such as `Order.id`. */
  numbersIn(text: string): ReadonlyMap<string, number>;
  /** The value of `State` that generated code reads from an omitted field, if any. */
  defaultIn(text: string): string | undefined;
  transport(text: string): Transport;
}

const thriftLanguage: Language = {
  name: "thrift",
  format: thriftFormat,
  write({ part, fields, values }, draws) {
    const separator = draws.pick([",\n", ";\n", "\n", ", "]);
    const valueLines = values.map((name, i) => name.toUpperCase() + (draws.chance(25) ? ` = ${10 * i - 5}` : ""));
    const fieldLines = fields.map(({ name, type, isRequired }, i) => {
      const id = draws.chance(40) ? `${i + 1}: ` : "";
      return `${id}${isRequired ? "required " : draws.pick(["optional ", ""])}${type} ${name}`;
    });
    const run = { request: "void run(Order order)", reply: "Order run()", error: "void run() throws (Order order)" };
    return [
      `enum State {\n${valueLines.join(separator)}\n}`,
      `${part === "error" ? "exception" : "struct"} Order {\n${fieldLines.join(separator)}\n}`,
      "service Root { void ping() }",
      "service Base extends Root { void reset() }",
      `service Shop extends Base { ${run[part]} }`,
    ].join("\n");
  },
  numbersIn(text) {
    const types = parseThrift(text).files.flatMap((file) => file.types);
    return new Map(
      types.flatMap((type): [string, number][] =>
        type.kind === "enum"
          ? type.values.map(({ name, number }) => [`${type.name}.${name}`, number])
          : type.fields.map(({ name, id }) => [`${type.name}.${name}`, id]),
      ),
    );
  },
  defaultIn: () => undefined,
  transport: (text) => thrift({ idl: parseThrift(text) }),
};

const proto2Language: Language = {
  name: "proto2",
  format: protoFormat,
  write({ part, fields, values }, draws) {
    const first = draws.pick([0, 1, 1, 5]);
    return [
      'syntax = "proto2";',
      "enum State {",
      ...values.map((name, i) => `  ${name.toUpperCase()} = ${first + i};`),
      "}",
      "message Order {",
      ...fields.map(
        ({ name, type, isRequired }, i) => `  ${isRequired ? "required" : "optional"} ${type} ${name} = ${2 * i + 1};`,
      ),
      "}",
      "message None {}",
      `service Shop { rpc Run(${part === "request" ? "Order" : "None"}) returns (${part === "reply" ? "Order" : "None"}); }`,
    ].join("\n");
  },
  numbersIn(text) {
    return new Map(
      [...parseProto(text).types.values()].flatMap((type): [string, number][] =>
        (type.kind === "enum" ? type.values : type.fields).map(({ name, number }) => [`${type.name}.${name}`, number]),
      ),
    );
  },
  defaultIn(text) {
    const state = parseProto(text).types.get("State");
    return state?.kind === "enum" ? state.values[0]?.name.toLowerCase() : undefined;
  },
  transport: (text) => grpc({ proto: parseProto(text) }),
};

export const languages: readonly Language[] = [thriftLanguage, proto2Language];
