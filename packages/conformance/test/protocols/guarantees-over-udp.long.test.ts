import { guarantees } from "../guarantees/all.ts";
import { holdsEverywhere } from "../support/suite.ts";
import { notInUdp, udpWorlds } from "../support/udp-worlds.ts";

for (const guarantee of guarantees) holdsEverywhere(guarantee, udpWorlds, notInUdp);
