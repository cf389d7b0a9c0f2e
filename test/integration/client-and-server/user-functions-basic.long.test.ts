/* Makes every user-supplied function throw, reject and never settle. The rows are in support/user-functions-*.ts. */
import { basicModes } from "../../../packages/conformance/test/support/failing-hook.ts";
import { testUserFunctions } from "../../../packages/conformance/test/support/user-functions-suite.ts";

testUserFunctions(basicModes);
