/* Makes every user-supplied function throw, reject and never settle. The rows are in support/user-functions-*.ts. */
import { basicModes } from "../support/failing-hook.ts";
import { testUserFunctions } from "../support/user-functions-suite.ts";

testUserFunctions(basicModes);
