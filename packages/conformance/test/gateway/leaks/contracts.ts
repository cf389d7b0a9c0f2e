// The backend's contract has fields and an error that the gateway's lacks. Each has its own `.proto` and `.thrift` file.
import { implicit, message, type Service, serverStream, service, string, unary } from "pipit";
import { parseProto } from "pipit/protobuf";
import { parseThrift } from "pipit/thrift";
import type { Contracts } from "../../same-result/contracts.ts";
import type { Route } from "../../same-result/routes.ts";

/** What the gateway and its callers know. */
export const publicContracts: Contracts = contractsOf(false);

/** What the backend knows: also the field `secret` of each reply and error, and the error `fraud`. */
export const privateContracts: Contracts = contractsOf(true);

/** Whether a route's two ends may differ in their contracts. */
export function allowsTwoContracts({ name }: Route): boolean {
  return name !== "UDP";
}

function contractsOf(isPrivate: boolean): Contracts {
  const ifPrivate = (text: string): string => (isPrivate ? text : "");
  const text = implicit(string);
  // Unlike a struct, a message keeps the fields that it does not declare.
  const javaClass = (name: string) => message({ text, ...(isPrivate && { secret: text }) }, { name });
  const [Query, Item] = [message({ text }), javaClass("leaks.Item")];
  const errors = {
    soldOut: javaClass("leaks.SoldOutException"),
    sqlFailure: javaClass("java.sql.SQLException"),
    plainFailure: javaClass("java.lang.Exception"),
    ...(isPrivate && { fraud: javaClass("leaks.FraudException") }),
  };
  const errorTypes = ["SoldOut", "SqlFailure", "PlainFailure", ...(isPrivate ? ["Fraud"] : [])];
  const get = unary(Query, Item, { errors });

  const protoFields = `{ string text = 1; ${ifPrivate("string secret = 2;")} }`;
  const proto = parseProto(`syntax = "proto3"; package leaks;
    message Query { string text = 1; }
    ${["Item", ...errorTypes].map((type) => `message ${type} ${protoFields}`).join("\n")}
    service Shop { rpc Get(Query) returns (Item); rpc Watch(Query) returns (stream Item); }`);

  const thriftFields = `{ 1: string text, ${ifPrivate("2: string secret")} }`;
  const thrown = Object.keys(errors).map((name, i) => `${i + 1}: ${errorTypes[i]} ${name}`);
  const thrift = parseThrift(`namespace * leaks
    struct Query { 1: string text }
    struct Item ${thriftFields}
    ${errorTypes.map((type) => `exception ${type} ${thriftFields}`).join("\n")}
    service Shop { Item get(1: Query query) throws (${thrown.join(", ")}) }`);

  const withStream: Service = service("leaks.Shop", { get, watch: serverStream(Query, Item, { errors }) });
  return {
    proto: { service: withStream, idl: proto },
    thrift: { service: service("leaks.Shop", { get }), idl: thrift },
  };
}
