// The other loads of small-container.long.test.ts, on one protocol for each way of buffering replies.
import { containerProtocols } from "./container-contract.ts";
import { loads, testContainer } from "./container.ts";

for (const protocol of ["native", "gRPC", "HTTP/2", "Thrift", "dubbo://"]) {
  const hasStreams = containerProtocols[protocol]?.lacks?.includes("streams") !== true;
  for (const load of Object.keys(loads) as (keyof typeof loads)[]) {
    if (load !== "large replies" && (hasStreams || load !== "large stream items")) testContainer(protocol, load);
  }
}
