// One contract gives one result on every protocol, except for the rows of allowed-differences.ts. This short run takes
// one route for each encoding, and one through a gateway. The extended tests beside it take all routes and cases.
// `SEED=7` tries other values.
import { routes, throughGateway } from "./routes.ts";
import { compareRoutes } from "./suite.ts";

const names = new Set(["http()", "gRPC", "unframed compact Thrift", "Triple"]);
const samplePercent = 1;

compareRoutes([...routes.filter(({ name }) => names.has(name)), throughGateway("native", "native")], samplePercent);
