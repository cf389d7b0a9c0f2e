import { testOutages } from "./suite.ts";

const variants = (["error", "timeout"] as const).flatMap((failure) =>
  [false, true].map((hasRetries) => ({ failure, hasRetries })),
);
for (const seed of [2, 3]) testOutages(seed, variants);
