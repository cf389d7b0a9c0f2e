import { holdsEverywhere } from "../support/suite.ts";
import { clientPolicy } from "./4-client-policy.ts";
import { nestedRetryGuarantee } from "./4-nested-retries.ts";
import { retryGuarantee } from "./4-retries.ts";

holdsEverywhere(retryGuarantee);
holdsEverywhere(nestedRetryGuarantee);
holdsEverywhere(clientPolicy);
