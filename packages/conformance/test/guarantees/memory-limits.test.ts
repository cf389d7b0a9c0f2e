import { holdsEverywhere } from "../support/suite.ts";
import { memoryLimits } from "./memory-limits.ts";

holdsEverywhere(memoryLimits);
