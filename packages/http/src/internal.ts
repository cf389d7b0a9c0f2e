// For `@pipit/thrift`, which also runs on HTTP. Any release may change these exports.
export { createOtherTransport, httpStreams } from "./http.ts";
export { handledOf } from "./rules/responses.ts";
export { type ProtocolHost, UnaryRequest } from "./server/calls/unary-request.ts";
export type { Exchange } from "./server/exchange/exchange.ts";
export type { HttpProtocol } from "./server/options.ts";
export type { RequestTemplate } from "./transport/exchange.ts";
export { type CallOwner, HttpClientCall } from "./transport/http-call.ts";
export { userAgentField } from "./transport/http-client.ts";
