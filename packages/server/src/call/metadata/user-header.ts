/**
 * The metadata name of a user that a gateway passes on, as CBOR. HTTP and gRPC carry no name that starts with `pipit-`.
 * A server removes it from each call's metadata, so that no code can pass on a value that a caller has forged.
 */
export const userHeader = "x-pipit-user-bin";

/** The key under which the argument of `identify` has that header's value. Registered, for another copy of Pipit. */
export const sentUser: unique symbol = Symbol.for("pipit.sentUser.1");
