import { holdsEverywhere } from "../support/suite.ts";
import { lawSeven } from "./7-drain.ts";

holdsEverywhere(lawSeven);
