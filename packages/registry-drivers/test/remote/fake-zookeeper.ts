import { createServer, type Socket } from "node:net";
import { createServer as createTlsServer } from "node:tls";
import { operations, zooKeeperCodes } from "../../src/zookeeper/connection.ts";
import { juteFrames, JuteReader, JuteWriter } from "../../src/zookeeper/jute.ts";
import { listenOnLoopback, type LoopbackServer, serverTls } from "./loopback-server.ts";

interface Znode {
  readonly data: string;
  /** The session of an ephemeral znode, or 0. */
  readonly owner: bigint;
}

interface Connection {
  readonly socket: Socket;
  readonly session: bigint;
  readonly watches: Set<string>;
}

/** An error code, or a function that writes the fields of the response. */
type Result = number | ((to: JuteWriter) => unknown);

const ok = 0;
const eventXid = -1;

/** A ZooKeeper whose sessions do not expire. It checks no versions or ACLs, and every znode belongs to the user `ada`. */
export function startFakeZooKeeper(isSecure: boolean, { isBusy = false } = {}): Promise<LoopbackServer> {
  const zooKeeper = new FakeZooKeeper();
  zooKeeper.isBusy = isBusy;
  const accept = (socket: Socket): void => zooKeeper.accept(socket);
  return listenOnLoopback(isSecure ? createTlsServer(serverTls, accept) : createServer(accept));
}

class FakeZooKeeper {
  /** Whether each new watch gets an event before it is acknowledged. */
  isBusy = false;
  readonly #znodes = new Map<string, Znode>([["", { data: "", owner: 0n }]]);
  readonly #connections = new Set<Connection>();
  #lastSession = 0n;

  accept(socket: Socket): void {
    const frames = juteFrames();
    let connection: Connection | undefined;
    socket.setNoDelay(true).on("error", () => {});
    socket.on("data", (bytes: Buffer) => {
      for (const frame of frames.push(bytes)) {
        if (connection === undefined) connection = this.#handshake(socket, new JuteReader(frame));
        else this.#respond(connection, new JuteReader(frame));
      }
    });
  }

  #handshake(socket: Socket, request: JuteReader): Connection {
    request.int(); // protocol version
    request.long(); // last transaction
    const timeoutMs = request.int();
    const connection = { socket, session: request.long() || ++this.#lastSession, watches: new Set<string>() };
    this.#connections.add(connection);
    socket.on("close", () => this.#connections.delete(connection));
    socket.write(new JuteWriter().int(0).int(timeoutMs).long(connection.session).bytes(new Uint8Array(16)).frame());
    return connection;
  }

  #respond(connection: Connection, request: JuteReader): void {
    const response = new JuteWriter().int(request.int()).long(0n);
    const result = this.#run(request.int(), request, connection);
    if (typeof result === "number") response.int(result);
    else result(response.int(ok));
    connection.socket.write(response.frame());
  }

  #run(operation: number, request: JuteReader, { session, watches }: Connection): Result {
    switch (operation) {
      case operations.ping:
      case operations.auth:
      case operations.setAcl:
        return ok;
      case operations.closeSession:
        for (const [path, { owner }] of this.#znodes) if (owner === session) this.#write(path, undefined);
        return ok;
      case operations.addWatch: {
        const path = request.text();
        watches.add(path);
        return this.isBusy ? this.#write(`${path}/other`, undefined) : ok;
      }
      case operations.removeWatches:
        watches.delete(request.text());
        return ok;
      case operations.create:
        return this.#create(request, session);
      default:
        return this.#runOnZnode(operation, request);
    }
  }

  #create(request: JuteReader, session: bigint): Result {
    const [path, data] = [request.text(), request.text()];
    // One ACL entry: its count, permissions, scheme and id.
    for (const field of ["int", "int", "text", "text"] as const) request[field]();
    if (this.#znodes.has(path)) return zooKeeperCodes.nodeExists;
    if (!this.#znodes.has(parentOf(path))) return zooKeeperCodes.noNode;
    return this.#write(path, { data, owner: request.int() === 1 ? session : 0n });
  }

  #runOnZnode(operation: number, request: JuteReader): Result {
    const path = request.text();
    const znode = this.#znodes.get(path);
    if (znode === undefined) return zooKeeperCodes.noNode;
    switch (operation) {
      case operations.delete:
        return this.#write(path, undefined);
      case operations.setData:
        return this.#write(path, { ...znode, data: request.text() });
      case operations.getData:
        return (to) => writeStat(to.text(znode.data), znode);
      case operations.getAcl:
        return (to) => writeStat(to.int(1).int(31).text("digest").text("ada:hash"), znode);
      case operations.getChildren: {
        const children = [...this.#znodes.keys()].filter((child) => parentOf(child) === path);
        return (to) => {
          to.int(children.length);
          for (const child of children) to.text(child.slice(path.length + 1));
        };
      }
      default:
        throw new Error(`Unknown ZooKeeper operation ${operation}`);
    }
  }

  #write(path: string, znode: Znode | undefined): Result {
    if (znode === undefined) this.#znodes.delete(path);
    else this.#znodes.set(path, znode);
    const event = new JuteWriter().int(eventXid).long(0n).int(ok).int(0).int(0).text(path).frame();
    for (const { socket, watches } of this.#connections) {
      if ([...watches].some((root) => `${path}/`.startsWith(`${root}/`))) socket.write(event);
    }
    return ok;
  }
}

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/"));
}

/** Writes a `Stat` up to its owner. All transaction ids, times and versions are 0. */
function writeStat(to: JuteWriter, { owner }: Znode): JuteWriter {
  return to.long(0n).long(0n).long(0n).long(0n).int(0).int(0).int(0).long(owner);
}
