import { protocols } from "./contract.ts";
import { testCancelledRequests, testLowLimits } from "./remedies.ts";
import { allCells, testCell } from "./table.ts";

for (const cell of allCells()) testCell(cell);

for (const [protocol, { lacks = [] }] of Object.entries(protocols)) {
  if (!lacks.includes("multiplexing")) testLowLimits(protocol);
  testCancelledRequests(protocol);
}
