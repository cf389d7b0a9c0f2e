export { EventStream } from "./page/event-stream.ts";
export { Journal } from "./page/journal.ts";
export { breakNode, lookOf, nodeOf, type PageAction, parsePageAction } from "./page/node-actions.ts";
export { type NodesPage, type NodesPageOptions, serveNodesPage } from "./page/serve-nodes-page.ts";
export { ActionError, type PageServer, servePage, type ServePageOptions } from "./page/serve-page.ts";
export { type PageFiles, readPage, type StaticFile } from "./page/static-files.ts";
