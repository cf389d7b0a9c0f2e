import { holdsEverywhere } from "../support/suite.ts";
import { interruptedStreams } from "./interrupted-streams.ts";

holdsEverywhere(interruptedStreams);
