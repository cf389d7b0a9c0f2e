import { holdsEverywhere } from "../support/suite.ts";
import { metadataGuarantee } from "./metadata.ts";

holdsEverywhere(metadataGuarantee);
