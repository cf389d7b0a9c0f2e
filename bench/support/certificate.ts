import { join } from "node:path";
import { run } from "../../tooling/run.ts";
import { installOnce } from "../../tooling/tools.ts";

/** Returns the paths of a self-signed certificate for 127.0.0.1, and of its key. */
export async function certificateFiles(): Promise<{ certificate: string; key: string }> {
  const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj /CN=localhost";
  const output = "-addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out certificate.pem";
  const folder = await installOnce("bench-certificate", (cwd) =>
    run("openssl", `${request} ${output}`.split(" "), { cwd }),
  );
  return { certificate: join(folder, "certificate.pem"), key: join(folder, "key.pem") };
}
