import { extendedSeeds, testLiveness } from "./suite.ts";

testLiveness(extendedSeeds, 1);
