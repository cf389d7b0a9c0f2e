import { holdsEverywhere } from "../support/suite.ts";
import { authentication } from "./authentication.ts";

holdsEverywhere(authentication);
