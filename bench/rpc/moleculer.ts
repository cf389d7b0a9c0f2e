import { ServiceBroker } from "moleculer";
import { freePort } from "../../tooling/free-port.ts";
import { versionOf } from "../support/version.ts";
import type { System } from "./system.ts";

/* Moleculer over TCP. Its TCP transporter must know the addresses of all nodes when it starts. */

async function broker(nodeID: string, port: number, serverPort: number): Promise<ServiceBroker> {
  return new ServiceBroker({
    nodeID,
    logger: false,
    transporter: {
      type: "TCP",
      options: {
        udpDiscovery: false,
        port,
        // Its types allow only the path of a file here. Its documentation and its code also allow a list of nodes.
        urls: [
          `127.0.0.1:${serverPort}/server`,
          ...(nodeID === "server" ? [] : [`127.0.0.1:${port}/client`]),
        ] as unknown as string,
        useHostname: false,
        gossipPeriod: 1,
      },
    },
  });
}

export const moleculer: System = {
  name: `Moleculer ${versionOf("moleculer")} (TCP)`,
  async serve() {
    const port = await freePort();
    const node = await broker("server", port, port);
    node.createService({
      name: "greeter",
      actions: {
        hello: (ctx: { params: { name: string } }) => ({ message: `Hello, ${ctx.params.name}!` }),
        order: (ctx: { params: unknown }) => ctx.params,
      },
    });
    await node.start();
    return port;
  },
  async connect(port) {
    const node = await broker("client", await freePort(), port);
    await node.start();
    await node.waitForServices("greeter", 20_000);
    return {
      tiny: (name) => node.call("greeter.hello", { name }) as Promise<{ message: string }>,
      order: (order) => node.call("greeter.order", order) as Promise<typeof order>,
      close: () => node.stop(),
    };
  },
};
