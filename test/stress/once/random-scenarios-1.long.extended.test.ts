import { testExactlyOnce } from "./suite.ts";

testExactlyOnce(1, 10_000);
