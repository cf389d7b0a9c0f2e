import { createClassicTransport, createTripleTransport, DubboShare, Signatures } from "@pipit/dubbo/wire";
import { createGrpcTransport } from "@pipit/grpc/wire";
import { createTransport } from "@pipit/protocol";
import { createThriftTransport } from "@pipit/thrift/wire";
import { grpcFormats } from "./grpc-formats.ts";
import type { WireUnderTest } from "./suite.ts";
import { thriftFormats } from "./thrift-formats.ts";

const share = new DubboShare(new Signatures(), undefined, undefined);

/** Every protocol, with the guarantees that it cannot give. Each package's README lists the same. */
export const protocols: Readonly<Record<"native" | "grpc" | "thrift" | "dubbo" | "triple", WireUnderTest>> = {
  native: { transport: createTransport, cannot: [] },
  grpc: { transport: (streams) => createGrpcTransport(streams, grpcFormats), cannot: ["schemas", "room"] },
  thrift: {
    transport: (streams) => createThriftTransport(streams, thriftFormats),
    cannot: [
      "streams",
      "metadata",
      "deadlines",
      "cancels",
      "keys",
      "once",
      "retries",
      "criticality",
      "keepalive",
      "go-away",
      "room",
    ],
  },
  dubbo: { transport: (streams) => createClassicTransport(streams, share), cannot: ["streams", "once", "room"] },
  // Java values do not identify their contract, and a gRPC connection must be open before it takes calls.
  triple: { transport: (streams) => createTripleTransport(streams, share), cannot: ["schemas", "room"] },
};
