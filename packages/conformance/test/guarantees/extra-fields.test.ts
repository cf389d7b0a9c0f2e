import { holdsEverywhere } from "../support/suite.ts";
import { extraFields } from "./extra-fields.ts";

holdsEverywhere(extraFields);
