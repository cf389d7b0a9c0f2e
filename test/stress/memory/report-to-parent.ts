/** The server's side of measured-server.ts. Importing it puts the process into its pretended container. */
import { defaultMaxRequestValues } from "@pipit/core/internal";
import { peakResidentBytes } from "../../../tooling/peak-memory.ts";

const containerBytes = Number(process.env["CONTAINER_BYTES"]);
if (Number.isFinite(containerBytes)) process.constrainedMemory = () => containerBytes;

/** What a server has used so far. */
export interface Report {
  readonly port: number;
  readonly maxRequestValues: number;
  readonly cpuSeconds: number;
  /** The highest resident memory. */
  readonly peakBytes: number;
}

/** Sends a report now, and one for each message of the parent. */
export function reportToParent(port: number): void {
  function send(): void {
    const { userCPUTime, systemCPUTime } = process.resourceUsage();
    const cpuSeconds = (userCPUTime + systemCPUTime) / 1e6;
    process.send?.({ port, maxRequestValues: defaultMaxRequestValues(), cpuSeconds, peakBytes: peakResidentBytes() });
  }
  process.on("message", send).on("disconnect", () => process.exit());
  send();
}
