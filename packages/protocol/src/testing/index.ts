/// <reference types="node" preserve="true" />
/** Conformance tests for authors of byte transports. */
export { ByteStreamProbe } from "./byte-stream-probe.ts";
export { byteTransportSuite, type ByteTransportUnderTest } from "./byte-transport-suite.ts";
