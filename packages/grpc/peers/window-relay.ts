import { startDelayingRelay } from "../../../tooling/delaying-relay.ts";

/** A SETTINGS frame with only SETTINGS_INITIAL_WINDOW_SIZE, up to its value. */
const windowSetting = Buffer.from("0000060400000000000004", "hex");

/** Starts a delaying relay for plaintext HTTP/2 that reports when `side` changes its initial window. Returns its port. */
export function startWindowRelay(
  port: number,
  roundTripMs: number,
  side: "client" | "server",
  onWindow: (bytes: number) => void,
): Promise<number> {
  return startDelayingRelay(port, roundTripMs, (data, sender) => {
    const at = sender === side ? data.subarray(0, -4).lastIndexOf(windowSetting) : -1;
    if (at >= 0) onWindow(data.readUInt32BE(at + windowSetting.length));
  });
}
