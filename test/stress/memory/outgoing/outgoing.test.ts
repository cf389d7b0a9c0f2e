// Runs in its own process: it measures memory. This is a sample of outgoing.long.extended.test.ts.
import { testCancelledRequests, testLowLimits } from "./remedies.ts";
import { testCell } from "./table.ts";

testCell({ protocol: "HTTP/1.1", workload: "replies", reader: "slow", compress: false });
testCell({ protocol: "gRPC", workload: "a broadcast", reader: "frozen", compress: true });
testCell({ protocol: "WebSocket", workload: "streams", reader: "cancelling", compress: false });
testLowLimits("native");
testCancelledRequests("native");
