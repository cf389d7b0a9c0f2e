import { type ByteStream, type ByteTransport, type ConnectOptions, RpcError } from "@pipit/core";
import { ConnectTimeout, isPrintableError, messageOf } from "@pipit/core/internal";

/** How long a transport gets to react to the abort signal before its attempt is abandoned, in milliseconds. */
const abortGraceMs = 1000;

/**
 * Connects to a server within the {@link ConnectTimeout}.
 *
 * @param connecting cancels the attempt when aborted
 * @throws RpcError if connecting fails or times out
 */
export async function openStream(
  streams: Pick<ByteTransport, "connect">,
  address: string,
  options: Omit<ConnectOptions, "handler" | "limits" | "random">,
  connecting: AbortController,
): Promise<ByteStream> {
  let stopGrace: (() => void) | undefined;
  const { promise: abandoned, reject: abandon } = Promise.withResolvers<never>();
  const timeout = new ConnectTimeout(options, (afterMs, reason) => {
    const text = `No connection to ${address} within ${afterMs} ms${reason}`;
    const error = new RpcError("unavailable", text, { handled: "no" });
    stopGrace = options.clock.after(abortGraceMs, () => abandon(error));
    connecting.abort(error);
  });
  const streamOptions = { ...options, signal: connecting.signal, onLookup: timeout.onLookup };
  const opening = (async () => streams.connect(address, streamOptions))();
  try {
    return await Promise.race([opening, abandoned]);
  } catch (error) {
    opening.then((late) => late.destroy()).catch(() => undefined);
    throw RpcError.from(isPrintableError(error) ? error : messageOf(error), "unavailable");
  } finally {
    timeout.stop();
    stopGrace?.();
  }
}
