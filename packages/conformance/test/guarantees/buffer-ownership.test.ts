import { holdsEverywhere } from "../support/suite.ts";
import { bufferOwnership } from "./buffer-ownership.ts";

holdsEverywhere(bufferOwnership);
