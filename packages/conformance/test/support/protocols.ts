/* oxlint-disable no-restricted-imports -- the packages do not export their transports over simulated streams */
import { createClassicTransport } from "../../../dubbo/src/classic/create-classic-transport.ts";
import { createTripleTransport } from "../../../dubbo/src/triple/create-triple-transport.ts";
import { DubboContext } from "../../../dubbo/src/calls/dubbo-context.ts";
import { Signatures } from "../../../dubbo/src/calls/signatures.ts";
import { createGrpcTransport } from "@pipit/grpc/wire";
import { createTransport } from "@pipit/protocol";
import { createThriftTransport } from "../../../thrift/src/transport/create-thrift-transport.ts";
import { grpcFormats } from "./grpc-formats.ts";
import type { ProtocolUnderTest } from "./suite.ts";
import { thriftFormats } from "./thrift-formats.ts";

const context = new DubboContext(new Signatures(), undefined, undefined);

/** Every protocol, with the guarantees that it cannot give. Each package's README lists the same. */
export const protocols: Readonly<Record<"native" | "grpc" | "thrift" | "dubbo" | "triple", ProtocolUnderTest>> = {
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
  dubbo: { transport: (streams) => createClassicTransport(streams, context), cannot: ["streams", "once", "room"] },
  // Java values do not identify their contract, and a gRPC connection must be open before it takes calls.
  triple: { transport: (streams) => createTripleTransport(streams, context), cannot: ["schemas", "room"] },
};
