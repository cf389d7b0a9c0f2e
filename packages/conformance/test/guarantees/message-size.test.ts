import { holdsEverywhere } from "../support/suite.ts";
import { messageSize } from "./message-size.ts";

holdsEverywhere(messageSize);
