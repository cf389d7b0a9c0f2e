import type { System } from "./system.ts";

/** All systems, by their name for `--systems`. Each process loads only the one that it needs, since an import takes memory. */
export const systems: Readonly<Record<string, () => Promise<System>>> = {
  limit: async () => (await import("./limit.ts")).limit,
  pipit: async () => (await import("./pipit.ts")).pipit,
  "pipit-observed": async () => (await import("./pipit.ts")).pipitObserved,
  "pipit-telemetry": async () => (await import("./pipit-telemetry.ts")).pipitTelemetry,
  "pipit-telemetry-lean": async () => (await import("./pipit-telemetry.ts")).pipitTelemetryLean,
  "pipit-telemetry-sampled": async () => (await import("./pipit-telemetry.ts")).pipitTelemetrySampled,
  "pipit-in-trace": async () => (await import("./pipit-telemetry.ts")).pipitInTrace,
  "pipit-telemetry-in-trace": async () => (await import("./pipit-telemetry.ts")).pipitTelemetryInTrace,
  "pipit-sdk-alone": async () => (await import("./pipit-telemetry.ts")).sdkAlone,
  "pipit-grpc": async () => (await import("./pipit-grpc.ts")).pipitGrpc,
  msgpackr: async () => (await import("./msgpackr-tcp.ts")).msgpackrTcp,
  moleculer: async () => (await import("./moleculer.ts")).moleculer,
  rsocket: async () => (await import("./rsocket.ts")).rsocket,
  thrift: async () => (await import("./thrift.ts")).apacheThrift,
  fastify: async () => (await import("./fastify-undici.ts")).fastifyUndici,
  grpc: async () => (await import("./grpc-js.ts")).grpcJs,
  connect: async () => (await import("./connect.ts")).connect,
};
