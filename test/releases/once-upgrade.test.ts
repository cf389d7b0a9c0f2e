import { testOnceDuringUpgrade } from "./once-upgrade.ts";

// As many seeds as fit into 20 s of CPU time.
testOnceDuringUpgrade(600);
