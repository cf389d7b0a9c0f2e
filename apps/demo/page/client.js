import { createClient } from "pipit";
import { disableCodeGeneration } from "pipit/codec";
import { webSocket } from "pipit/http/client";
import { Gateway } from "../src/gateway/contract.ts";

// The page's Content-Security-Policy forbids `eval`.
disableCodeGeneration();

// #region client
// The gateway is the only server, so there is no other one to try while a circuit breaker is open.
const client = createClient({ target: "/rpc", transport: webSocket(), breaker: false, ejection: false });
export const gateway = client.service(Gateway);
// #endregion

// This is the only module that is bundled, so other modules import TypeScript through it.
export { markedPoints } from "../src/gateway/marked-points.ts";
