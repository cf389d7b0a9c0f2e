/* The table of user-functions-basic.long.test.ts with late rejections, broken thenables and unreadable thrown values. */
import { unusualModes } from "../../../packages/conformance/test/support/failing-hook.ts";
import { testUserFunctions } from "../../../packages/conformance/test/support/user-functions-suite.ts";

testUserFunctions(unusualModes);
