import type { Law } from "../support/suite.ts";
import { authentication } from "./authentication.ts";
import { bufferOwnership } from "./buffer-ownership.ts";
import { lawOne } from "./1-settlement.ts";
import { lawTwo } from "./2-deadlines.ts";
import { lawThree } from "./3-cancellation.ts";
import { lawFour } from "./4-retries.ts";
import { lawFive } from "./5-once.ts";
import { lawSix } from "./6-backpressure.ts";
import { lawSeven } from "./7-drain.ts";
import { lawEight } from "./8-error-details.ts";
import { lawNine } from "./9-unexpected-errors.ts";

/** The call guarantees, for another protocol: `holdsOver({ transport, cannot }, laws)`. */
export const laws: readonly Law[] = [
  lawOne,
  lawTwo,
  lawThree,
  lawFour,
  lawFive,
  lawSix,
  lawSeven,
  lawEight,
  lawNine,
  authentication,
  bufferOwnership,
];
