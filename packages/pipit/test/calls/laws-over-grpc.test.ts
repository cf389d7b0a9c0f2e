import { createGrpcTransport } from "@pipit/grpc/wire";
import { laws } from "../laws/all.ts";
import { grpcFormats } from "../support/grpc-formats.ts";
import { holdsOver } from "../support/law-suite.ts";

holdsOver({ transport: (streams) => createGrpcTransport(streams, grpcFormats), cannot: ["schemas", "room"] }, laws);
