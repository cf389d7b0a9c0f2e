import type { Random, ServerIdentity } from "@pipit/core";
import { readIfThere, runtimeVersions, toHex } from "@pipit/core/internal";

/** Creates a server's id, unless it is given, and the generation that tells its restarts apart. Neither is secret. */
export function createIdentity(id: string | undefined, random: Random, isSystemRandom: boolean): ServerIdentity {
  const digits = isSystemRandom ? kernelUuid() : undefined;
  return {
    // An empty id would be shared by many servers.
    id: id || (digits?.slice(0, 16) ?? toHex(random.bytes(8))),
    generation: digits?.slice(16) ?? toHex(random.bytes(8)),
  };
}

/** The digits of a random UUID from Linux. Many servers need no other randomness, and `crypto` is slow to load. */
function kernelUuid(): string | undefined {
  // Deno would ask for permission.
  if ("deno" in runtimeVersions) return undefined;
  try {
    const digits = new TextDecoder().decode(readIfThere("/proc/sys/kernel/random/uuid")).replaceAll(/[-\n]/g, "");
    return digits.length === 32 ? digits : undefined;
  } catch {
    return undefined;
  }
}
