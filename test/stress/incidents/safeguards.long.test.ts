import { testForHarm } from "./suite.ts";

// The scenarios that have shown a fault. The extended tests search many more.
for (const seed of [103, 115, 208, 252, 1_003]) testForHarm(seed, seed);
