import { holdsEverywhere } from "../support/suite.ts";
import { strictGuarantee } from "./strict.ts";

holdsEverywhere(strictGuarantee);
