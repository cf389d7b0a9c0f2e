import { holdsEverywhere } from "../support/suite.ts";
import { silentConnections } from "./silent-connections.ts";

holdsEverywhere(silentConnections);
