import { deadlineGuarantee } from "../guarantees/2-deadlines.ts";
import { retryGuarantee } from "../guarantees/4-retries.ts";
import { guarantees } from "../guarantees/all.ts";
import { silentConnections } from "../guarantees/silent-connections.ts";
import { protocols } from "../support/protocols.ts";
import { holdsOver } from "../support/suite.ts";

// node:http takes over the real socket, so TCP matters most. Virtual time makes the tests of timing exact.
holdsOver(protocols.http1, guarantees, ["tcp"]);
holdsOver(protocols.http1, [deadlineGuarantee, retryGuarantee, silentConnections], ["memory"]);
