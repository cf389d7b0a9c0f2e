import { callsSuite } from "./calls-suite.ts";

callsSuite("3.3", ["dubbo", "triple"]);
