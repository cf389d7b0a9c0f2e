import { holdsEverywhere } from "../support/suite.ts";
import { progressGuarantee } from "./6-progress.ts";

holdsEverywhere(progressGuarantee);
