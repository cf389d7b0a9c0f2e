import type { Release } from "../sources.ts";

/** The releases that are compared. */
export type Version = Exclude<Release, "0.1" | "0.2">;
export type ByVersion = Readonly<Record<Version, unknown>>;

interface Difference {
  /** Why users may observe it. A change in today's code also needs an entry in the changelog. */
  readonly reason: string;
  readonly programs: readonly string[];
  /** The transports that show it. Default: all of the program's. */
  readonly over?: readonly string[];
  readonly observations: readonly string[];
  /** The value in the first version, and in each that changed it. At a release, `today` becomes its version. */
  readonly since: Partial<ByVersion>;
}

const json = ["HTTP", "fetch"];

/** Regressions of earlier releases. They also prove that the comparison is able to find a regression. */
const regressions: readonly Difference[] = [
  {
    reason: "1.1 passed undefined properties to handlers, so that merging a patch erased stored values",
    programs: ["partial updates"],
    over: json,
    observations: ["undefined with Zod", "undefined with Valibot", "undefined without a schema"],
    since: { "1.0": "kept", "1.1": "erased", "1.2": "kept" },
  },
  {
    reason: "1.1 sent a tag for each undefined property, which could push a reply over the size limit",
    programs: ["replies with undefined properties"],
    over: json,
    observations: ["with Zod", "without a schema", "in a stream"],
    since: { "1.0": { name: "Ada" }, "1.1": { name: "Ada", email: undefined }, "1.2": { name: "Ada" } },
  },
  {
    reason: "1.1 gave interceptors the unvalidated message of a duplicate, so that the retry of a paid order failed",
    programs: ["once, with an audit that relies on a default"],
    observations: ["retry"],
    since: { "1.0": 1, "1.1": "internal", "1.2": 1 },
  },
  {
    reason: "1.1 mistook slow streams and nested calls for a deadlock, and refused the requests behind them",
    programs: ["large requests that wait for a slow backend", "large requests to streams that report progress"],
    over: ["native"],
    observations: ["results"],
    since: { "1.0": ["ok"], "1.1": ["ok", "resource_exhausted"], "1.2": ["ok"] },
  },
  {
    reason: "In 1.1, a few paused streams took the connection's whole flow control window",
    programs: ["paused downloads"],
    over: ["native"],
    observations: ["another stream takes at most ten round trips"],
    since: { "1.0": true, "1.1": false, "1.2": true },
  },
  {
    reason: "1.1 granted request credit in small steps",
    programs: ["a burst"],
    over: ["native"],
    observations: ["takes at most two round trips"],
    since: { "1.0": true, "1.1": false, "1.2": true },
  },
  {
    reason: "In 1.1, a graceful shutdown failed the calls that waited for request credit",
    programs: ["shutdown during a burst"],
    over: ["native"],
    observations: ["results"],
    since: { "1.0": ["ok"], "1.1": ["ok", "unavailable"], "1.2": ["ok"] },
  },
  {
    reason: "In 1.2, nginx replaced a gRPC error with many validation issues by a 502, and marked the server as down",
    programs: ["an error with many validation issues"],
    observations: ["its headers fit into 4 KiB"],
    since: { "1.0": true, "1.2": false, "1.3": true },
  },
  {
    reason: "1.2 gave up after two passed-on errors, although another instance had a working dependency",
    programs: ["two of three instances with a broken dependency"],
    observations: ["result"],
    since: { "1.0": "ok", "1.2": "unavailable", "1.3": "ok" },
  },
  {
    reason: "1.2 sent the headers of a backend proxy's error page on to the handler's own caller",
    programs: ["a reworded error of a backend's proxy"],
    over: ["fetch"],
    observations: ["the caller gets the proxy's headers"],
    since: { "1.0": false, "1.2": true, "1.3": false },
  },
  {
    reason: "1.3 took a method that is slow by nature for an overloaded one, if many of its callers left",
    programs: ["a slow report that many users leave"],
    observations: ["all who wait are served"],
    since: { "1.0": true, "1.3": false, "1.4": true },
  },
  {
    reason: "1.3 completed a placeholder with the fields of the object that toJSON had replaced",
    programs: ["entities with a toJSON"],
    observations: ["a replaced author"],
    since: { "1.0": "internal", "1.3": { author: { name: "Anonymous", email: "ada@example.com" } }, "1.4": "internal" },
  },
  {
    reason: "1.9 drained the connection for a service that was added late, which failed the calls of other services",
    programs: ["a late service, without retries"],
    observations: ["other calls in transit"],
    since: { "1.8": ["ok"], "1.9": ["unavailable"], today: ["ok"] },
  },
];

/** Security fixes, and corrections of wrong results. */
const corrections: readonly Difference[] = [
  {
    reason: "1.0 lost the types that JSON lacks, unless the method had a codec",
    programs: ["values that JSON lacks"],
    over: json,
    observations: [
      "a Date survives",
      "a bigint survives",
      "undefined survives in an array",
      "undefined survives in a Map",
      "undefined survives in a Set",
      "undefined survives under a required key",
    ],
    since: { "1.0": false, "1.1": true },
  },
  {
    reason: "1.0 ran no interceptors for a duplicate, so that a caller whom they reject got the stored reply",
    programs: [
      "once, with an audit that relies on a default",
      "once, with a refinement",
      "once, with an async refinement",
      "once, with an interceptor that ignores the message",
    ],
    observations: ["interceptions"],
    since: { "1.0": 1, "1.1": 2 },
  },
  {
    reason: "In 1.0, cancellations waited behind requests for which the server had no memory",
    programs: ["large requests that are cancelled"],
    over: ["native"],
    observations: ["all handlers are cancelled"],
    since: { "1.0": false, "1.1": true },
  },
  {
    reason: "A duplicate is validated when an interceptor reads its message. A failed refinement does not reject it",
    programs: ["once, with a refinement"],
    observations: ["the retry is refined"],
    since: { "1.0": false, "1.2": true },
  },
  {
    reason: "A shared buffer or default exposed the data of one message to the reader of another",
    programs: ["stored records"],
    observations: ["the bytes own their buffer", "records have their own defaults"],
    since: { "1.0": false, "1.2": true },
  },
  {
    reason: "Only the first of a handler's concurrent calls got a share of the retry budget",
    programs: ["nested calls that fail once"],
    observations: ["three calls at once"],
    since: { "1.0": "ok and unavailable", "1.2": "ok" },
  },
  {
    reason: "A nested call waited for a stopped server until the deadline, which left its handler no time to recover",
    programs: ["a stopped dependency"],
    observations: ["a nested call, without a restart"],
    since: { "1.0": "deadline_exceeded", "1.2": "no ad" },
  },
  {
    reason: "The circuit breaker ejected a server that was no worse than the others",
    programs: ["a short outage that all servers share"],
    observations: ["servers in use afterwards"],
    since: { "1.0": 1, "1.2": 2 },
  },
  {
    reason: "The balancer counted the code unknown as a quick success, so that a broken server attracted calls",
    programs: ["a server that fails fast with unknown"],
    observations: ["gets at most its share"],
    since: { "1.0": false, "1.2": true },
  },
  {
    reason: "The headers of a proxy's error page also reached the handler's own caller from a client with http()",
    programs: ["a reworded error of a backend's proxy"],
    over: ["HTTP"],
    observations: ["the caller gets the proxy's headers"],
    since: { "1.0": true, "1.3": false },
  },
  {
    reason: "A required getter was not read from the entity, so a reply of the right type failed its call",
    programs: ["entities with a toJSON"],
    observations: ["a getter of a private field"],
    since: { "1.0": "internal", "1.3": { hasPassword: true } },
  },
  {
    reason: "A slow DNS lookup gets 5 s more than the connect timeout, so that one lost packet does not fail a call",
    programs: ["a dead name server"],
    observations: ["code with a timeout of 5 s"],
    since: { "1.0": "unavailable", "1.3": "deadline_exceeded" },
  },
  {
    reason:
      "A call can time out during that extra time, while its request is buffered. The upgrade notes name a remedy",
    programs: ["a dead name server"],
    observations: ["handled with a timeout of 5 s"],
    since: { "1.0": "no", "1.3": "maybe" },
  },
  {
    reason: "A client with http() reported that the handler may have run, although it had received an item",
    programs: ["calls that outlast the grace period"],
    over: ["HTTP"],
    observations: ["the stream's error"],
    since: { "1.0": { code: "unavailable", handled: "maybe" }, "1.2": { code: "unavailable", handled: "yes" } },
  },
  {
    reason: "forward passed on the text of a proxy's JSON error page, which may be confidential",
    programs: ["a JSON error page behind a gateway"],
    observations: ["the caller reads the page"],
    since: { "1.6": true, "1.7": false },
  },
  {
    reason: "A backend's reply metadata that the caller's protocol cannot carry failed a call that had run",
    programs: ["forwarded calls"],
    over: json,
    observations: ["with Chinese reply metadata"],
    since: { "1.6": "internal", "1.7": "ok" },
  },
  {
    reason: "A backend's CORS header was added to the gateway's, so that browsers refused the reply",
    programs: ["a CORS header behind a gateway"],
    observations: ["only the gateway's origin is allowed"],
    since: { "1.6": false, "1.7": true },
  },
  {
    reason: "One zone got all calls of the client's lost zone, and the others none",
    programs: ["the loss of the client's zone"],
    observations: ["zones of roundRobin"],
    since: { "1.7": 1, "1.8": 2 },
  },
  {
    reason: "A broadcast resolved although it had missed the servers outside the subset",
    programs: ["a broadcast with a subset"],
    observations: ["servers reached"],
    since: { "1.7": 2, "1.8": 4 },
  },
  {
    reason: "A routine expiry counted as a fault of the server, and moved its subscribers away",
    programs: ["the error of an expired subscription"],
    observations: ["may be renewed at once"],
    since: { "1.7": false, "1.8": true },
  },
  {
    reason: "The code internal looked like a rollback, although the call had committed",
    programs: ["a retry after its reply's schema has changed"],
    observations: ["retry"],
    since: { "1.7": "internal", "1.8": "data_loss" },
  },
  {
    reason: "A queued call sent the metadata, idempotency key or one-way request of a later call",
    programs: ["a loop that reuses its objects for queued calls"],
    observations: ["metadata", "idempotency keys", "one-way requests"],
    since: { "1.8": ["a", "c", "c"], "1.9": ["a", "b", "c"] },
  },
  {
    reason: "A call that failed inside authorize revealed an internal address, and its outage was not logged",
    programs: ["a call that fails inside authorize"],
    observations: ["a denial hides the target", "an outage hides the target", "an outage reaches onError"],
    since: { "1.8": false, "1.9": true },
  },
  {
    reason: "After an interceptor's timeout, the handler took a part of an upload for all of it",
    programs: ["an upload that an interceptor ends"],
    observations: ["the loop of an ended upload"],
    since: { "1.8": 1, "1.9": "cancelled" },
  },
  {
    reason: "The valueOf of Object.prototype served a method without a handler, and sent the fields of the handlers",
    programs: ["methods that are named like those of Object.prototype"],
    observations: ["without a handler"],
    since: { "1.8": { password: "secret" }, "1.9": "unimplemented" },
  },
  {
    reason: "The result of toJsonSchema shared its arrays with the codec, so that sorting one changed decoded values",
    programs: ["an edited JSON Schema"],
    observations: ["a stored value"],
    since: { "1.8": "open", "1.9": "paid" },
  },
  {
    reason: "A Duration that Pipit cannot parse was sent as zero",
    programs: ["Java durations"],
    observations: ["-PT5M"],
    since: { "1.8": "PT0S", "1.9": "CodecError" },
  },
  {
    reason:
      "A compressed request sent a Latin-1 idempotency key as UTF-8, so that the call ran again under another key",
    programs: ["a Latin-1 idempotency key"],
    over: ["HTTP"],
    observations: ["keys that ran"],
    since: { "1.8": ["müller-1", "mÃ¼ller-1"], "1.9": ["müller-1"] },
  },
  {
    reason: "Thrift over HTTP sent a trailer's HttpOnly cookie in a header that scripts can read",
    programs: ["a cookie in the trailers"],
    observations: ["a script can read the cookie"],
    since: { "1.8": true, "1.9": false },
  },
  {
    reason: "A connection remembered that a method was missing",
    programs: ["a service that is added after listen"],
    observations: ["after it is added"],
    since: { "1.8": "unimplemented", "1.9": "ok" },
  },
  {
    reason: "A stalled server whose last connection had closed cleanly was never called again",
    programs: ["a freeze that outlasts idleTimeoutMs"],
    observations: ["servers that answer afterwards"],
    since: { "1.8": ["b"], "1.9": ["a", "b"] },
  },
  {
    reason: "A shutdown reset connections in authenticate, so that their calls could not be retried",
    programs: ["a shutdown during authenticate"],
    observations: ["whether the call was handled"],
    since: { "1.8": "maybe", "1.9": "no" },
  },
  {
    reason: "One server's outage hid the answer of another server's handler",
    programs: ["forking while one server is down"],
    observations: ["errors"],
    since: { "1.8": ["not_found", "unavailable"], "1.9": ["not_found"] },
  },
  {
    reason: "A client in a zone without servers sent no calls to a small zone",
    programs: ["a client whose zone has no server"],
    observations: ["the small zone gets calls"],
    since: { "1.7": false, "1.9": true },
  },
];

/** Every difference between the releases. One that is missing here, or is not observed as listed, fails the test. */
export const differences: readonly Difference[] = [...regressions, ...corrections];
