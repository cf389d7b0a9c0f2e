import { holdsEverywhere } from "../support/suite.ts";
import { subscriptionGuarantee } from "./subscriptions.ts";

holdsEverywhere(subscriptionGuarantee);
