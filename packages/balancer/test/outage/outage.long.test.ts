import { testOutages } from "./suite.ts";

// outage.long.extended.test.ts has every combination.
testOutages(1, [
  { failure: "error", hasRetries: true },
  { failure: "timeout", hasRetries: false },
]);
