import { testForHarm } from "./suite.ts";

testForHarm(13, 70);
