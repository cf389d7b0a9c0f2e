// Tested in packages/conformance/test/protocols/files.test.ts, and in test/integration/client/files.test.ts.
import { type FileLike, sharingFiles, withFileScope } from "@pipit/codec/internal";
import { type Method, RpcError, type Transport } from "@pipit/core";
import { requestToSend, typesOf, uncheckedCodec } from "@pipit/core/internal";

/** A copy of a request, which later changes to the caller's object do not reach, and the files that both share. */
export interface RequestWithFiles {
  readonly request: unknown;
  readonly files: readonly FileLike[];
}

/**
 * Copies a request if it has files, and else returns undefined. The copy is made by encoding and decoding, so that it has
 * exactly the data that would be sent.
 *
 * @throws RpcError if the request has a file, and an invalid value after it
 */
export function copyWithFiles(transport: Transport, method: Method, request: unknown): RequestWithFiles | undefined {
  const files: FileLike[] = [];
  try {
    const copy = withFileScope(sharingFiles(files), () => {
      const data = requestToSend(method, request);
      const codec = uncheckedCodec(typesOf(method).request.codec);
      return transport.copyRequest?.(method, data) ?? codec.decode(codec.encode(data));
    });
    return files.length > 0 ? { request: copy, files } : undefined;
  } catch (error) {
    if (files.length === 0) return undefined;
    throw RpcError.from(error, "invalid_argument");
  }
}
