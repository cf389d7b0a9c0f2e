import { any, enumeration, set, string, struct, toJsonSchema } from "pipit/codec";
import { hessian } from "pipit/dubbo";
import type { Observations, Program } from "./program.ts";

async function editedJsonSchema(): Promise<Observations> {
  const Status = enumeration(["open", "paid", "cancelled"]);
  const stored = Status.encode("paid");
  (toJsonSchema(Status) as { enum: string[] }).enum.sort();
  return { "a stored value": Status.decode(stored) };
}

async function durations(): Promise<Observations> {
  const Duration = hessian(struct({ value: string }, { name: "java.time.Duration" }));
  function sentAs(value: string): string {
    try {
      return Duration.decode(Duration.encode({ value })).value;
    } catch (error) {
      return (error as Error).name;
    }
  }
  return { "PT-5M": sentAs("PT-5M"), "P1DT0.5S": sentAs("P1DT0.5S"), "-PT5M": sentAs("-PT5M") };
}

/** The lowest 64 bits of all keys are zero. A call may have only about 5,000 such keys. */
async function storedNetworks(): Promise<Observations> {
  const networks = Array.from({ length: 6000 }, (_, i) => (0x2001_0db8_0000_0000n + BigInt(i)) << 64n);
  const Networks = set(any);
  return { decoded: Networks.decode(Networks.encode(new Set(networks))).size };
}

/** Programs that use codecs without a call. */
export const codecPrograms: Readonly<Record<string, Program>> = {
  "an edited JSON Schema": { codec: editedJsonSchema },
  "Java durations": { codec: durations },
  "stored IPv6 networks": { codec: storedNetworks },
};
