import type { Law } from "../support/law-suite.ts";
import { authentication } from "./authentication.ts";
import { bufferOwnership } from "./buffer-ownership.ts";
import { lawOne } from "./law-1-settles.ts";
import { lawTwo } from "./law-2-deadlines.ts";
import { lawThree } from "./law-3-cancel.ts";
import { lawFour } from "./law-4-sent-twice.ts";
import { lawFive } from "./law-5-once.ts";
import { lawSix } from "./law-6-back-pressure.ts";
import { lawSeven } from "./law-7-drain.ts";
import { lawEight } from "./law-8-errors-say.ts";
import { lawNine } from "./law-9-unexpected.ts";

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
