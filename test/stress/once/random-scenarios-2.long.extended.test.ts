import { testExactlyOnce } from "./suite.ts";

testExactlyOnce(10_001, 20_000);
