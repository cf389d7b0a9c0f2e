/// <reference types="node" preserve="true" />
export { decodeFrames, encodeFrame, type FrameOptions } from "@pipit/codec";
export type { ByteTransport } from "@pipit/core";
export { tcp, type TcpOptions, tcpStreams } from "./tcp.ts";
export type { Pem, PemSource, TlsErrorEvent, TlsIdentity, TlsOptions } from "./tls/tls-options.ts";
