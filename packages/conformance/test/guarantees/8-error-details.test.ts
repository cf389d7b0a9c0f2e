import { holdsEverywhere } from "../support/suite.ts";
import { lawEight } from "./8-error-details.ts";

holdsEverywhere(lawEight);
