/** The source files that are generated from methods.ts. */
import { type Fields, type Kind, type Method, methods, states } from "./methods.ts";

const types: Readonly<Record<Kind, string>> = {
  text: "string",
  id: "string",
  count: "int32",
  time: "int64",
  score: "double",
  flag: "bool",
  state: "State",
  tags: "repeated string",
  price: "Price",
};

const each = (line: (method: Method) => string): string => methods.map(line).join("\n");
const declare = (fields: Fields): string =>
  fields.map(([name, kind], i) => `${types[kind]} ${name} = ${i + 1};`).join(" ");

/** The service definition. */
export const protoSource = `syntax = "proto3";
package bench;
option go_package = "pipit.test/bench/many";
enum State { ${states.map((name, i) => `${name.toUpperCase()} = ${i};`).join(" ")} }
message Price { string currency = 1; int32 cents = 2; }
${each(({ id, request }) => `message Request${id} { ${declare([["page", "count"], ...request])} }`)}
${each(({ id, row }) => `message Row${id} { ${declare(row)} }`)}
${each(({ id }) => `message Reply${id} { repeated Row${id} rows = 1; string cursor = 2; }`)}
service Many {
${each(({ id }) => `  rpc Get${id} (Request${id}) returns (Reply${id});`)}
}
`;

/** The handlers for grpc-go; see ../go/many.go. */
export const goSource = `package main

import (
  "context"
  "google.golang.org/grpc"
  "pipit.test/bench/many"
)

type manyServer struct {
  many.UnimplementedManyServer
${each(({ id }) => `  replies${id} []*many.Reply${id}`)}
}

${each(
  ({ id }) => `func (s *manyServer) Get${id}(ctx context.Context, r *many.Request${id}) (*many.Reply${id}, error) {
  return s.replies${id}[r.Page], checkRequestID(ctx)
}`,
)}

func init() {
  registerMany = func(server *grpc.Server, all []exchange) {
    many.RegisterManyServer(server, &manyServer{
${each(({ id }) => `      replies${id}: repliesOf[many.Reply${id}](all, "/bench.Many/Get${id}"),`)}
    })
  }
}
`;
