// `#share-port` without the `workerd` export condition.
import type { ListenAddress, Listener, ListenOptions, Transport, Wire } from "@pipit/core";
import { openPort } from "./port.ts";

/** Opens a port that detects the protocol of each connection. @throws TypeError if the transports cannot share one */
export function sharePort(
  transports: readonly Transport[],
  where: ListenAddress,
  options: ListenOptions,
): Promise<Listener> {
  const wires = transports.flatMap(({ name, wire, moreWires = [] }) => {
    if (wire !== undefined) return [wire, ...moreWires];
    throw new TypeError(`Cannot listen: transport ${name} cannot share a port with others; give it a separate port`);
  });
  const served = joinByAlpn(wires);
  const streams = transports.flatMap((transport) => transport.streams ?? []);
  const secured = streams.filter(({ isSecured }) => isSecured === true);
  if (secured.length > 1)
    throw new TypeError("Cannot listen: only one transport may have the option tls, and the others use it too");
  const chosen = secured[0] ?? streams[0];
  if (chosen === undefined) throw new TypeError("Cannot listen: expected at least one transport");
  return openPort(chosen, served, where, options);
}

/** Merges protocols that share an ALPN name (such as `h2`) into one, which picks the protocol per request. */
function joinByAlpn(wires: readonly Wire[]): readonly Wire[] {
  const names = wires.flatMap(({ alpn = [] }) => alpn);
  const twice = names.find((name, i) => names.indexOf(name) < i);
  if (twice === undefined) return wires;
  const [first, ...others] = wires.filter(({ alpn }) => alpn?.includes(twice));
  const joined = first?.join?.(others);
  if (joined !== undefined) return joinByAlpn([...wires.filter(({ alpn }) => !alpn?.includes(twice)), joined]);
  const all = [first, ...others].map((wire) => wire?.protocol).join(" and ");
  throw new TypeError(`Cannot listen: ${all} use the same ALPN name (${twice}), so they need separate ports`);
}
