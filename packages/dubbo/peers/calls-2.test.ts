import { callsSuite } from "./calls-suite.ts";

// Dubbo 2 has no Triple.
callsSuite("2.7", ["dubbo"]);
