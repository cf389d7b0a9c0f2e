import { type ByteStream, type ByteTransport, type ConnectOptions, RpcError } from "@pipit/core";
import { isPrintableError, messageOf, startPeerTimeout } from "@pipit/core/internal";

/** How long a transport gets to react to the abort signal before its attempt is abandoned, in milliseconds. */
const abortGraceMs = 1000;

/**
 * Connects to a server within `connectTimeoutMs`.
 *
 * @param connecting cancels the attempt when aborted
 * @throws RpcError if connecting fails or times out
 */
export async function openStream(
  streams: Pick<ByteTransport, "connect">,
  address: string,
  { clock, serverName, proxy, connectTimeoutMs }: Omit<ConnectOptions, "handler" | "limits" | "random">,
  connecting: AbortController,
): Promise<ByteStream> {
  let stopTimer: (() => void) | undefined;
  const abandoned = new Promise<never>((_, reject) => {
    const onTimeout = (): void => {
      const text = `No connection to ${address} within ${connectTimeoutMs} ms`;
      const timeout = new RpcError("unavailable", text, { handled: "no" });
      stopTimer = clock.after(abortGraceMs, () => reject(timeout));
      connecting.abort(timeout);
    };
    stopTimer = startPeerTimeout(clock, connectTimeoutMs, onTimeout, { background: false });
  });
  const opening = (async () => streams.connect(address, { signal: connecting.signal, clock, serverName, proxy }))();
  try {
    return await Promise.race([opening, abandoned]);
  } catch (error) {
    opening.then((late) => late.destroy()).catch(() => undefined);
    throw RpcError.from(isPrintableError(error) ? error : messageOf(error), "unavailable");
  } finally {
    stopTimer?.();
  }
}
