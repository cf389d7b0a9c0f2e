import { testRetryLoad, testShop } from "./suite.ts";

testShop({ short: 4, long: 1 });
testRetryLoad(10, 30_000, { shop: 3, chain: 5 });
