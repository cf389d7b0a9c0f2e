import { holdsEverywhere } from "../support/suite.ts";
import { clientPolicy } from "./4-client-policy.ts";
import { retryGuarantee } from "./4-retries.ts";

holdsEverywhere(retryGuarantee);
holdsEverywhere(clientPolicy);
