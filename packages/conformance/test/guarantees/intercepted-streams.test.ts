import { holdsEverywhere } from "../support/suite.ts";
import { interceptedStreams } from "./intercepted-streams.ts";

holdsEverywhere(interceptedStreams);
