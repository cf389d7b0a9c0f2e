import { holdsEverywhere } from "../support/suite.ts";
import { onceGuarantee } from "./5-once.ts";
import { onceReplayGuarantee } from "./5-once-replays.ts";

holdsEverywhere(onceGuarantee);
holdsEverywhere(onceReplayGuarantee);
