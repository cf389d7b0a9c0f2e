import { holdsEverywhere } from "../support/law-suite.ts";
import { authentication } from "./authentication.ts";

holdsEverywhere(authentication);
