import { holdsEverywhere } from "../support/suite.ts";
import { drainGuarantee } from "./7-drain.ts";

holdsEverywhere(drainGuarantee);
