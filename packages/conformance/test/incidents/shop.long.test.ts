import { testRetryLoad, testShop } from "./suite.ts";

testShop({ short: 10, long: 1 });
testRetryLoad(10, 30_000, { shop: 3, chain: 5 });
