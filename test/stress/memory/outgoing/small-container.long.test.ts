import { containerProtocols } from "./container-contract.ts";
import { testBurst, testContainer } from "./container.ts";

for (const protocol of Object.keys(containerProtocols)) testContainer(protocol, "large replies");
testContainer("native", "replies of 31 KiB, on five connections");
for (const protocol of Object.keys(containerProtocols)) testBurst(protocol);
