import { holdsEverywhere } from "../support/suite.ts";
import { retryGuarantee } from "./4-retries.ts";

holdsEverywhere(retryGuarantee);
