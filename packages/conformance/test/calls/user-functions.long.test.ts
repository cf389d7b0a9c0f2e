/* The table of user-functions.test.ts with late rejections, broken thenables and thrown values that cannot be read. */
import { unusualModes } from "../support/failing-hook.ts";
import { testUserFunctions } from "../support/user-functions-suite.ts";

testUserFunctions(unusualModes);
