import { protocols } from "../support/protocols.ts";
import { holdsOver } from "../support/suite.ts";
import { requestLimits } from "./request-limits.ts";

for (const protocol of [protocols.native, protocols.grpc, protocols.http1]) {
  holdsOver(protocol, [requestLimits], ["tcp"]);
}
