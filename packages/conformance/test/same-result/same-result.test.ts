// One contract gives one result on every protocol, except for the rows of allowed-differences.ts. This short run takes
// one route for each encoding. same-result.long.extended.test.ts takes all routes and cases. `SEED=7` tries other values.
import { routes } from "./routes.ts";
import { compareRoutes } from "./suite.ts";

const names = new Set(["http()", "gRPC", "unframed compact Thrift", "Triple"]);
const samplePercent = 1;

compareRoutes(
  routes.filter(({ name }) => names.has(name)),
  samplePercent,
);
