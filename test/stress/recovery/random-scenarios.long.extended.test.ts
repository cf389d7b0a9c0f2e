import { testRecovery } from "./suite.ts";

testRecovery(20_000);
