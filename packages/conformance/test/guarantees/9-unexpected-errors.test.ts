import { holdsEverywhere } from "../support/suite.ts";
import { lawNine } from "./9-unexpected-errors.ts";

holdsEverywhere(lawNine);
