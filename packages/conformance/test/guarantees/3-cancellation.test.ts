import { holdsEverywhere } from "../support/suite.ts";
import { lawThree } from "./3-cancellation.ts";

holdsEverywhere(lawThree);
