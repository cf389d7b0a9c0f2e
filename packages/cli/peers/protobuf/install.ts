// The same programs as for @pipit/protobuf: protoc, and the .proto files that people import.
export { install } from "../../../protobuf/peers/install.ts";
