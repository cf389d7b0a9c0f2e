import { holdsEverywhere } from "../support/suite.ts";
import { temporalValues } from "./temporal-values.ts";

holdsEverywhere(temporalValues);
