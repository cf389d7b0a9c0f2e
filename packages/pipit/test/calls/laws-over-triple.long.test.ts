import { laws } from "../laws/all.ts";
import { holdsOver } from "../support/law-suite.ts";
import { protocols } from "../support/protocols.ts";

holdsOver(protocols.triple, laws);
