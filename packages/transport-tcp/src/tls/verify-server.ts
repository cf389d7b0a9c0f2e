// Tested in packages/conformance/test/protocols/verify-server.test.ts.
import type { PeerCertificate } from "@pipit/core";
import { describeValue, keepScope } from "@pipit/core/internal";
import type { TlsOptions } from "./tls-options.ts";

/** Throws unless the server is accepted. `certificate` is undefined if its chain was not verified. */
export type AssertServer = (certificate: PeerCertificate | undefined, serverName: string) => void;

/** Wraps the option `verifyServer`, so that it fails closed, and runs in the async context of the transport. */
export function serverAssertion({ verifyServer }: TlsOptions): AssertServer | undefined {
  if (verifyServer === undefined) return undefined;
  const scope = keepScope();
  return (certificate, serverName) => {
    if (certificate === undefined) throw new Error("option tls.verifyServer got no verified certificate");
    let result: unknown;
    try {
      result = scope.runInAsyncScope(() => verifyServer(certificate, serverName));
    } catch (cause) {
      throw new Error("option tls.verifyServer threw an error", { cause });
    }
    if (result === true) return;
    if (result === false) throw new Error("option tls.verifyServer rejected the server's certificate");
    // An async function's rejection must not end the process.
    Promise.resolve(result).catch(() => undefined);
    throw new Error(`option tls.verifyServer must return true or false synchronously, got ${describeValue(result)}`);
  };
}
