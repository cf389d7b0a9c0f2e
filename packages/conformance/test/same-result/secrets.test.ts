// No secret that a program hides crosses the network, or is stored. This short run takes one route for each encoding,
// and Protobuf over HTTP. The extended test beside it takes all routes. `SEED=7` tries other types.
import { routeNamed } from "./routes.ts";
import { searchForSecrets } from "./secrets.ts";

const names = ["native", "fetch", "gRPC", "Connect", "Thrift", "Triple"];

await searchForSecrets(names.map(routeNamed), 12);
