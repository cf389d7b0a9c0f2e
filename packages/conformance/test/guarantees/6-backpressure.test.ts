import { holdsEverywhere } from "../support/suite.ts";
import { lawSix } from "./6-backpressure.ts";

holdsEverywhere(lawSix);
