// All of Pipit that the simulated processes use. test/releases/once-upgrade.ts also builds this file in the repository
// of an earlier release, so its relative imports must exist there too.
export { createClient, createServer, databaseReplyStore, forward, RpcError } from "pipit";
export { createQueries } from "pipit/client/query";
export { createFetchClient } from "pipit/http/client";
export { memoryReplyStore } from "pipit/server";
export { replaceSystemClock } from "../../../packages/conformance/test/support/replace-system-clock.ts";
export { releases, Shop } from "./contract.ts";
export { transports } from "./transports.ts";
