import { testForHarm } from "./suite.ts";

testForHarm(71, 160);
