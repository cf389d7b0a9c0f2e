import { holdsEverywhere } from "../support/suite.ts";
import { lawFive } from "./5-once.ts";

holdsEverywhere(lawFive);
