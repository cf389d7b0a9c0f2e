import { testRetryLoad } from "./suite.ts";

testRetryLoad(10, 30_000, { shop: 3, chain: 5 });
