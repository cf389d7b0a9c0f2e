import { holdsEverywhere } from "../support/suite.ts";
import { cancellationGuarantee } from "./3-cancellation.ts";

holdsEverywhere(cancellationGuarantee);
