// `#default-transport` under the `pipit-json-server` export condition.

/** Always throws a TypeError. */
export function tcpServer(): never {
  throw new TypeError(
    "listen needs the transport option, because the pipit-json-server condition omits the native protocol",
  );
}
