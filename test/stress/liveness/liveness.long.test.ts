import { testLiveness } from "./suite.ts";

testLiveness({ native: 15, grpc: 15, triple: 5, http2: 3, http1: 3, dubbo: 4, thrift: 4 });
