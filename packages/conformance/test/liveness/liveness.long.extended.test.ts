import { testLiveness } from "./suite.ts";

testLiveness({ native: 1500, grpc: 1000, triple: 500, http2: 200, http1: 200, dubbo: 200, thrift: 200 });
