import { holdsEverywhere } from "../support/law-suite.ts";
import { bufferOwnership } from "./buffer-ownership.ts";

holdsEverywhere(bufferOwnership);
