import type { Agent, ClientRequestArgs } from "node:http";
import type { Socket } from "node:net";
import { connectThrough, nodeProxyForUrl, serverOf } from "@pipit/core/internal";
import { builtin } from "@pipit/registry/internal";

/** The options of a request, which Node passes on to its agent. */
interface TunnelOptions extends ClientRequestArgs {
  /** Returns the signal that ends the wait for a tunnel. Destroying a request has no effect until it has a socket. */
  readonly tunnelSignal: () => AbortSignal;
}

/**
 * Creates a keep-alive agent for one server, which connects through Node's proxy if there is one. Each request needs the
 * option `tunnelSignal`.
 *
 * Node's own option `proxyEnv` would not do. It ignores CIDR ranges in `no_proxy`, by which clusters exempt their own
 * addresses, and it cannot abort a request that waits for its tunnel.
 */
export function agentFor(endpoint: URL): Agent {
  const server = serverOf(endpoint);
  const agent: Agent = new (builtin(server.isSecure ? "node:https" : "node:http").Agent)({ keepAlive: true });
  const proxy = nodeProxyForUrl(endpoint);
  if (proxy === undefined) return agent;
  const startTls = agent.createConnection.bind(agent);
  const connect = async (options: TunnelOptions): Promise<Socket> => {
    const socket = (await connectThrough(proxy, server, options.tunnelSignal())) as Socket;
    if (!server.isSecure) return socket.resume();
    try {
      return startTls({ ...options, socket } as ClientRequestArgs) as Socket;
    } catch (error) {
      // The certificate or its key is malformed.
      socket.destroy();
      throw error;
    }
  };
  agent.createConnection = (options, callback) => {
    builtin("node:util").callbackify(connect)(options as TunnelOptions, callback as NonNullable<typeof callback>);
    return undefined;
  };
  return agent;
}
