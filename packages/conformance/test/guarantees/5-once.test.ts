import { holdsEverywhere } from "../support/suite.ts";
import { onceGuarantee } from "./5-once.ts";

holdsEverywhere(onceGuarantee);
