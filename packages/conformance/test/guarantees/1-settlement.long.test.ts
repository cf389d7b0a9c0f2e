import { holdsEverywhere } from "../support/suite.ts";
import { settlementGuarantee } from "./1-settlement.ts";

holdsEverywhere(settlementGuarantee);
