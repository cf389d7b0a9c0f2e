import { readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";

const folder = new URL("../../../transport-tcp/test/certificates/", import.meta.url);

/** The path of a certificate or key for tests. */
export function certificateFile(name: string): string {
  return fileURLToPath(new URL(name, folder));
}

/** What a client of the test servers needs. Functions, so that the files are read for each connection. */
export const clientTls = {
  ca: () => readFile(certificateFile("authority.pem")),
  cert: () => readFile(certificateFile("client.pem"), "utf8"),
  key: () => readFile(certificateFile("client.key"), "utf8"),
};
