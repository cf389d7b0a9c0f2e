import { testRecovery } from "./suite.ts";

/** Seeds that show a repaired fault, for as long as draw.ts stays the same. */
const seedsWithFindings = [
  367, // an entry stayed registered after a write without an answer
  407, // a stalled server that closed cleanly got no more calls
  455, // a stalled once call left its server when one of two attempts was refused
  607, // a call that waited for a stalled server was sent to two
];

// As many seeds as fit into 20 s of CPU time.
testRecovery(180, seedsWithFindings);
