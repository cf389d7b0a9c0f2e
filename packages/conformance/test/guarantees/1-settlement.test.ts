import { holdsEverywhere } from "../support/suite.ts";
import { lawOne } from "./1-settlement.ts";

holdsEverywhere(lawOne);
