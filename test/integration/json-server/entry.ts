// What json-server.test.ts bundles under the `pipit-json-server` condition.
export { createClient, createServer, service, string, struct, tcp, unary } from "pipit";
export { grpc } from "pipit/grpc";
export { http, httpHandler } from "pipit/http";
