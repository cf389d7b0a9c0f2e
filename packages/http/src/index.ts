/// <reference types="node" preserve="true" />
export type { FetchClient } from "./fetch/fetch-client.ts";
export { http, type HttpOptions } from "./http.ts";
export { createLocalClient, type LocalClientOptions } from "./local-client.ts";
export { type OpenApiDocument, type OpenApiOptions, toOpenApi } from "./openapi/to-open-api.ts";
export { createLocals, type Locals } from "./server/access/locals.ts";
export { type HttpHandler, httpHandler, manageShutdown, type MountOptions } from "./server/adapters/http-handler.ts";
export type { HttpHandlerOptions } from "./server/options.ts";
