const ascii = new TextDecoder("latin1");
const useGrpc = "give the client transport: grpc({ proto: … })";

/** The client's error message when the server's first bytes belong to another protocol. */
export function foreignAnswer(address: string, bytes: Uint8Array): string {
  const text = ascii.decode(bytes.subarray(0, 64));
  if (text.startsWith("HTTP/")) return `${address} answers in HTTP, not Pipit; check the port`;
  // An HTTP/2 server begins with its settings: length, type 4, no flags, stream 0.
  if (text.slice(3, 9) === "\x04\0\0\0\0\0")
    return `${address} answers in HTTP/2, as gRPC does, not Pipit; check the port, or ${useGrpc}`;
  if ((bytes[0] === 0x15 || bytes[0] === 0x16) && bytes[1] === 0x03) {
    return `${address} speaks TLS; give the client transport: tcp({ tls: … })`;
  }
  if (text.startsWith("SSH-")) return `${address} is an SSH server, not Pipit; check the port`;
  const shown = text.replace(/[^\x20-\x7e]/g, ".").slice(0, 24);
  return `${address} does not speak Pipit: it began with ${JSON.stringify(shown)}`;
}
