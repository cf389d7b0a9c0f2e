import { holdsEverywhere } from "../support/suite.ts";
import { lawFour } from "./4-retries.ts";

holdsEverywhere(lawFour);
