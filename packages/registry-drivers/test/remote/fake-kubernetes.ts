import type { ServerResponse } from "node:http";
import { type LoopbackServer, serveHttp } from "./loopback-server.ts";

/** An API server with one EndpointSlice. */
export interface FakeKubernetes extends LoopbackServer {
  /** Replaces the ready pods. */
  setPods(names: readonly string[]): void;
}

/** Starts a {@link FakeKubernetes} without pods. */
export async function startFakeKubernetes(isSecure: boolean): Promise<FakeKubernetes> {
  const watches = new Set<ServerResponse>();
  let pods: readonly string[] = [];
  let version = 1;

  const slice = (): object => ({
    metadata: { name: "slice", resourceVersion: String(version) },
    ports: [{ port: 1 }],
    endpoints: pods.map((name, index) => ({ addresses: [`127.0.0.${index + 1}`], targetRef: { name } })),
  });
  const sendEvent = (watch: ServerResponse): void =>
    void watch.write(`${JSON.stringify({ type: "MODIFIED", object: slice() })}\n`);
  const server = await serveHttp(({ searchParams }, _, response) => {
    if (!searchParams.has("watch")) {
      const metadata = { resourceVersion: String(version) };
      return void response.end(JSON.stringify({ kind: "EndpointSliceList", metadata, items: [slice()] }));
    }
    watches.add(response.on("close", () => watches.delete(response)));
    response.flushHeaders();
    if (searchParams.get("resourceVersion") !== String(version)) sendEvent(response);
  }, isSecure);
  return {
    ...server,
    setPods(names) {
      pods = names;
      version++;
      watches.forEach(sendEvent);
    },
  };
}
