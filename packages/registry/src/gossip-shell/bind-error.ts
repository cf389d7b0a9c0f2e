import { joinHostPort } from "../support/address.ts";

/** Text with the cause and remedy for each system error code that binding a port can produce. */
const reasons: Readonly<Record<string, string>> = {
  EADDRINUSE: "the UDP or TCP port is already in use; choose another port, or 0 for any free port",
  EADDRNOTAVAIL: "the address is not local; bind a local address, or 0.0.0.0 with the reachable address in `advertise`",
  EACCES: "permission denied; choose a port above 1023",
};

/** Adds an explanation to a bind error and keeps its `code`. Returns other errors unchanged. */
export function bindError(error: unknown, host: string, port: number): unknown {
  const { code } = error as { readonly code?: string };
  const reason = code === undefined ? undefined : reasons[code];
  if (reason === undefined) return error;
  return Object.assign(new Error(`Cannot open gossip on ${joinHostPort(host, port)}: ${reason}`, { cause: error }), {
    code,
  });
}
