// `#share-port` under the `workerd` export condition.

/** Always throws a TypeError, since a Cloudflare Worker has no ports. */
export function sharePort(): never {
  throw new TypeError("Cannot listen: a Cloudflare Worker has no port for several transports; use httpHandler");
}
