import { grpc } from "pipit/grpc";
import type { TransportFactory } from "./suite.ts";

/** The suite expects a client to compress its first request. */
export const createTransport: TransportFactory = ({ proto, tls }) => grpc({ proto, tls, assumeGzip: true });
