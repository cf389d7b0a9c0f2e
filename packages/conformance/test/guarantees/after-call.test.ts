import { holdsEverywhere } from "../support/suite.ts";
import { afterCallGuarantee } from "./after-call.ts";

holdsEverywhere(afterCallGuarantee);
