import { readFileSync } from "node:fs";
import { service, u32, unary } from "pipit";

export const Station = service("fleet.Station", { report: unary(u32, u32) });

/** The certificate and key of one side, and the authority that has signed both sides' certificates. */
export function credentialsOf(side: "client" | "server"): { ca: Buffer; cert: Buffer; key: Buffer } {
  const read = (file: string): Buffer =>
    readFileSync(new URL(`../../../packages/transport-tcp/test/certificates/${file}`, import.meta.url));
  return { ca: read("authority.pem"), cert: read(`${side}.pem`), key: read(`${side}.key`) };
}
