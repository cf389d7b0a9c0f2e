import { holdsEverywhere } from "../support/suite.ts";
import { backpressureGuarantee } from "./6-backpressure.ts";

holdsEverywhere(backpressureGuarantee);
