import { holdsEverywhere } from "../support/suite.ts";
import { onceRetryGuarantee } from "./5-once-retries.ts";

holdsEverywhere(onceRetryGuarantee);
