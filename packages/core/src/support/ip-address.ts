/** Formats a host and port as an address: `host:port`, or `[v6]:port`. */
export function formatAddress(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Converts an IPv4-mapped address (`::ffff:1.2.3.4`) to plain IPv4. Returns other addresses unchanged. */
export function plainIp(ip: string): string {
  return /^::ffff:\d+\.\d+\.\d+\.\d+$/iu.test(ip) ? ip.slice("::ffff:".length) : ip;
}

/** Whether the IP address is a loopback address: 127.0.0.0/8 or ::1. */
export function isLoopback(ip: string): boolean {
  const plain = plainIp(ip);
  return plain === "::1" || plain.startsWith("127.");
}
