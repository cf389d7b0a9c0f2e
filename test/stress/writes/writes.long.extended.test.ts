import { testWrites } from "./suite.ts";

testWrites(10_000);
