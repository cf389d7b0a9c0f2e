import { testForHarm } from "./suite.ts";

testForHarm(1, 70);
