import { holdsEverywhere } from "../support/suite.ts";
import { unexpectedErrorGuarantee } from "./9-unexpected-errors.ts";

holdsEverywhere(unexpectedErrorGuarantee);
