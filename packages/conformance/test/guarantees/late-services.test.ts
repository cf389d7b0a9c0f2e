import { holdsEverywhere } from "../support/suite.ts";
import { lateServices } from "./late-services.ts";

holdsEverywhere(lateServices);
