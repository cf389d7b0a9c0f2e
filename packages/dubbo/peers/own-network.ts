// When imported, runs this test file again in a network of its own, since Dubbo in Java listens on all interfaces.
import { enterOwnNetwork } from "../../../tooling/own-network.ts";

enterOwnNetwork();

/** Where everybody listens, and is alone. */
export const host = "127.0.0.1";
