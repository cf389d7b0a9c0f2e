import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { freePort } from "../../../../tooling/free-port.ts";
import { certificateFile } from "./certificates.ts";
import { ServerProcess } from "./server-process.ts";

/** Where Debian has the libraries of Java programs. */
const jarFolder = "/usr/share/java";
/** What ZooKeeper needs of them. Others would clash with each other. */
const neededJars =
  /^(zookeeper|zookeeper-jute|netty-\w+(-\w+)*|slf4j-api|slf4j-simple|snappy-java|metrics-core|commons-cli|commons-lang|jackson-(core|databind|annotations))\.jar$/;

/** A running ZooKeeper on loopback. */
export interface ZooKeeperServer {
  readonly process: ServerProcess;
  readonly port: number;
  /** Takes connections with TLS, from clients with a certificate. */
  readonly securePort: number;
  /** Gives a command of four letters. */
  ask(command: string): Promise<string>;
}

/** Starts a ZooKeeper. */
export async function startZooKeeper(): Promise<ZooKeeperServer> {
  const [port, securePort] = [await freePort(), await freePort()];
  const ask = (command: string): Promise<string> =>
    new Promise((resolve, reject) => {
      let answer = "";
      const socket = connect(port, "127.0.0.1", () => socket.write(command));
      socket.on("data", (text) => (answer += String(text)));
      // A server that is starting may accept a connection and never answer.
      socket.setTimeout(1_000, () => socket.destroy());
      socket.on("error", reject).on("close", () => resolve(answer));
    });
  const process = new ServerProcess({
    name: "zookeeper",
    command: (folder) => {
      const settings = {
        tickTime: 500, // the server checks sessions this often, and allows timeouts from twice this
        dataDir: join(folder, "data"),
        clientPort: port,
        clientPortAddress: "127.0.0.1",
        secureClientPort: securePort,
        secureClientPortAddress: "127.0.0.1",
        serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
        "ssl.keyStore.location": join(folder, "server.pem"),
        "ssl.trustStore.location": certificateFile("authority.pem"),
        "admin.enableServer": false,
        "4lw.commands.whitelist": "*",
      };
      // Java wants the key and the certificate in one file.
      const keyStore = ["server.key", "server.pem"].map((name) => readFileSync(certificateFile(name), "utf8"));
      writeFileSync(join(folder, "server.pem"), keyStore.join(""));
      const lines = Object.entries(settings).map(([name, value]) => `${name}=${value}\n`);
      writeFileSync(join(folder, "zoo.cfg"), lines.join(""));
      const jars = readdirSync(jarFolder).filter((name) => neededJars.test(name));
      const classPath = jars.map((name) => join(jarFolder, name)).join(":");
      return ["java", "-Xmx128m", "-cp", classPath, "org.apache.zookeeper.server.quorum.QuorumPeerMain", "zoo.cfg"];
    },
    isReady: async () => (await ask("isro")) === "rw",
  });
  await process.start();
  return { process, port, securePort, ask };
}
