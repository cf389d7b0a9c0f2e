// A backend puts a marker into each kind of thing that it can send. The raw bytes that reach a gateway's caller must hold
// the marker exactly where kinds.ts says that it passes.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { http } from "pipit/http";
import { captureWarnings } from "../../../../../tooling/warnings.ts";
import { type ForwardingRoute, forwardingRoutes, type Route, routeNamed } from "../../same-result/routes.ts";
import { contains } from "../../same-result/wiretap.ts";
import { collect, outcome } from "../../support/outcome.ts";
import { type GatewayRoute, gatewayRoutes } from "../routes.ts";
import { type Kind, kinds, listedMetadata, listedName } from "./kinds.ts";
import { type Script, startBackend, startGateway, startProxy } from "./servers.ts";

/** The hops of the guarantee suite, with real sockets and encodings. */
const realHops: Readonly<Record<GatewayRoute["back"], Route>> = {
  native: routeNamed("native"),
  websocket: routeNamed("WebSocket"),
  http1: routeNamed("http()"),
  http2: { ...routeNamed("http()"), name: "HTTP/2", client: () => http({ httpVersion: "2" }) },
  fetch: routeNamed("fetch"),
  grpc: routeNamed("gRPC"),
  triple: routeNamed("Triple"),
  dubbo: routeNamed("Dubbo"),
  thrift: routeNamed("Thrift"),
  "thrift-http": routeNamed("Thrift over HTTP"),
  udp: routeNamed("UDP"),
};

const ofGuarantees = Object.values<readonly GatewayRoute[]>(gatewayRoutes)
  .flat()
  .map(({ front, back }) => ({ ...realHops[front], back: realHops[back] }));
const routes = new Map(
  [...ofGuarantees, ...forwardingRoutes].map((route) => [`${route.name} to ${route.back.name}`, route]),
);

for (const [name, route] of routes) {
  test(`of what a backend sends, the caller can read only what the table lists [${name}]`, (t) =>
    search(t, route, "handler"));
  if (httpVersionOf(route.back) === undefined) continue;
  test(`of a proxy's error pages, the caller can read only what the table lists [${name}]`, (t) =>
    search(t, route, "proxy"));
}

async function search(t: TestContext, route: ForwardingRoute, sender: keyof typeof kinds): Promise<void> {
  await using _ = await captureWarnings(/a WebSocket cannot set cookies|^forward dropped the reply metadata/);
  const { back } = route;
  const script: Script = { kind: "", marker: "" };
  const backend = await (sender === "handler"
    ? startBackend(t, back, script)
    : startProxy(t, script, httpVersionOf(back) === 2));
  const faults: string[] = [];
  let callCount = 0;
  for (const replyMetadata of [undefined, [listedName]]) {
    const { api, sent } = await startGateway(t, route, backend, replyMetadata);
    const withheld = new Map<string, string>();
    for (const isStream of hasStreams(route) && hasStreams(back) ? [false, true] : [false]) {
      for (const [name, kind] of Object.entries<Kind>(kinds[sender])) {
        // Each call has its own marker, since HTTP/2 sends a repeated header as an index.
        const marker = `private-${++callCount}-marker`;
        Object.assign(script, { kind: name, marker });
        await (isStream ? collect(api.watch({ text: "" })) : outcome(api.get({ text: "" })));

        const { passesAs, needsStream, isCarriedBy = () => true } = kind;
        const mayPass =
          passesAs !== undefined &&
          (isStream || !needsStream) &&
          (passesAs !== listedMetadata || replyMetadata !== undefined);
        const mustPass = mayPass && isCarriedBy(back) && isCarriedBy(route);
        const what = `${name}, in a ${isStream ? "stream" : "unary call"}, ${replyMetadata ? "with" : "without"} replyMetadata`;
        if (isCarriedBy(back) && !contains(backend.sent.splice(0), marker)) faults.push(`was never sent: ${what}`);
        if (mustPass && !contains(sent, marker)) faults.push(`does not pass: ${what}`);
        if (!mayPass) withheld.set(marker, what);
      }
    }
    // Last, so that bytes count which follow the end of their call.
    for (const [marker, what] of withheld) if (contains(sent, marker)) faults.push(`leaks: ${what}`);
  }
  assert.equal(faults.length, 0, faults.join("\n"));
}

function hasStreams({ encoding, lacks = [] }: Route): boolean {
  return encoding !== "thrift" && !lacks.includes("replyItem");
}

/** The version of HTTP in which a proxy could answer a route's calls, if any. */
function httpVersionOf({ name, scheme }: Route): 1 | 2 | undefined {
  if (["gRPC", "Triple", "HTTP/2"].includes(name)) return 2;
  return scheme === "http://" || name === "fetch" ? 1 : undefined;
}
