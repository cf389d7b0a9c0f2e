import { testOnceDuringUpgrade } from "../once-upgrade.ts";

testOnceDuringUpgrade(10_000);
