import { type ClientConnection, type ConnectOptions, RpcError, type StreamPeer } from "@pipit/core";
import { startPeerTimeout } from "@pipit/core/internal";
import { connectError } from "@pipit/transport-tcp/internal";
import { type DatagramHandler, type DatagramSocket, type DatagramSockets, peerAt } from "../sockets/sockets.ts";

/** A client's socket to one endpoint. It is ready as soon as the socket is open, and closes exactly once. */
export abstract class DatagramConnection implements DatagramHandler {
  readonly address: string;
  /** Always undefined: datagrams do not identify the server process. */
  readonly server = undefined;
  state: ClientConnection["state"] = "connecting";
  peer: StreamPeer | undefined = undefined;
  protected readonly options: ConnectOptions;
  protected socket: DatagramSocket | undefined = undefined;
  readonly #stopTimer: () => void;

  constructor(sockets: DatagramSockets, address: string, options: ConnectOptions, isSecure: boolean) {
    this.address = address;
    this.options = options;
    const onTimeout = (): void =>
      this.destroy(new RpcError("unavailable", `Cannot connect to ${address}: timed out`, { handled: "no" }));
    this.#stopTimer = startPeerTimeout(options.clock, options.connectTimeoutMs, onTimeout, { background: false });
    sockets.connect(address, this).then(
      (socket) => {
        if (this.state !== "connecting") return socket.close();
        this.#stopTimer();
        this.socket = socket;
        this.peer = peerAt(socket, isSecure);
        this.state = "ready";
        return options.handler.onReady();
      },
      (error: unknown) => this.destroy(RpcError.from(error, "unavailable")),
    );
  }

  abstract readonly openCalls: number;
  abstract onDatagram(bytes: Uint8Array): void;
  /** Fails the open calls. The socket is still open. */
  protected abstract endCalls(error: RpcError): void;

  onUnreachable(cause: unknown): void {
    this.destroy(connectError(this.address, cause));
  }

  close(): void {
    if (this.state === "closed") return;
    this.state = "draining";
    this.closeIfDrained();
  }

  destroy(error?: RpcError): void {
    if (this.state === "closed") return;
    this.state = "closed";
    this.#stopTimer();
    this.endCalls(error ?? new RpcError("unavailable", `The connection to ${this.address} was closed`));
    this.socket?.close();
    this.options.handler.onClosed(error);
  }

  /** @throws RpcError `unavailable` if a getter of a request has closed the connection during encoding */
  protected assertOpen(): void {
    if (this.state === "closed") throw new RpcError("unavailable", "The connection was closed", { handled: "no" });
  }

  protected closeIfDrained(): void {
    if (this.state === "draining" && this.openCalls === 0) this.options.clock.soon(() => this.destroy());
  }
}
