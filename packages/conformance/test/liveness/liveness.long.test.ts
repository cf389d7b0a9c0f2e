import { testLiveness } from "./suite.ts";

testLiveness({ native: 60, grpc: 60, triple: 20, http2: 10, http1: 10, dubbo: 15, thrift: 15 });
