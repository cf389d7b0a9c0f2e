import { testValues } from "./suite.ts";

testValues(15_000);
