import { holdsEverywhere } from "../support/suite.ts";
import { interceptorMetadata } from "./interceptor-metadata.ts";

holdsEverywhere(interceptorMetadata);
