import { holdsEverywhere } from "../support/suite.ts";
import { errorDetailsGuarantee } from "./8-error-details.ts";

holdsEverywhere(errorDetailsGuarantee);
