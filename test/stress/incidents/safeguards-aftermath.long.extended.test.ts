import { testForHarm } from "./suite.ts";

testForHarm(1_001, 1_022);
