import { guarantees } from "../guarantees/all.ts";
import { holdsOver } from "../support/suite.ts";
import { protocols } from "../support/protocols.ts";

holdsOver(protocols.grpc, guarantees);
