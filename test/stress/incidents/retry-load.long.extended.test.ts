import { testRetryLoad } from "./suite.ts";

testRetryLoad(200, 10_000, { shop: 1.6, chain: 2 });
