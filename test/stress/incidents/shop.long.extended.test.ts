import { testShop } from "./suite.ts";

testShop({ short: 10, long: 10 });
