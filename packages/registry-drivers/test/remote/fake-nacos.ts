import { createHash } from "node:crypto";
import { createServer as createHttpServer, type IncomingMessage, type ServerResponse } from "node:http";
import {
  createSecureServer,
  createServer,
  type Http2Session,
  type SecureServerOptions,
  type ServerHttp2Stream,
} from "node:http2";
import { createServer as createHttpsServer } from "node:https";
import type { AddressInfo, Server } from "node:net";
import { decodePayload, encodePayload, prefixBytes } from "../../src/nacos/payload.ts";
import { FrameReader } from "@pipit/registry/internal";

/** An instance, as the console shows it. */
interface Row {
  readonly ip: string;
  readonly port: number;
  readonly weight: number;
  readonly enabled: boolean;
  readonly metadata: Readonly<Record<string, string>>;
}

/** The fields of all requests together. */
interface Fields {
  readonly type: string;
  readonly namespace: string;
  readonly groupName: string;
  readonly serviceName: string;
  readonly instance: Row;
  readonly instances: readonly Row[];
  readonly subscribe: boolean;
  readonly tenant: string;
  readonly dataId: string;
  readonly group: string;
  readonly content: string;
  readonly casMd5?: string;
  readonly md5: string;
  readonly listen: boolean;
  readonly configListenContexts: readonly Fields[];
}

interface Client {
  push?: (type: string, body: object) => void;
  readonly instances: Map<string, readonly Row[]>;
  readonly subscriptions: Set<string>;
}

/**
 * A Nacos server in this process, for CI, which cannot afford to build r-nacos. Where the two differ, it follows
 * Alibaba's server: a request replaces all of a connection's instances of a service, and `casMd5` is compared.
 * Disabled instances are hidden, changes are merged into one push, and metadata is limited to 1,024 characters. What the
 * console saves overrides later registrations of the address.
 */
export class FakeNacos {
  /** While false, connections are closed. */
  isUp = true;
  /** While true, requests get no response. */
  isPaused = false;
  /** The number of next reads of a document that find it locked by a write. */
  lockedReads = 0;
  password = "secret";
  logins = 0;
  /** How long changes are collected for one push. Alibaba's server takes 500 ms. */
  pushDelayMs = 50;
  /** Requests for the services and documents that match are forbidden. */
  forbidden: RegExp | undefined;
  readonly tokens = new Set<string>();
  readonly #clients = new Map<Http2Session, Client>();
  readonly #documents = new Map<string, string>();
  /** The rows that the console has saved, by service and address. */
  readonly #saved = new Map<string, Row>();
  readonly #servers: Server[] = [];
  readonly #pushes = new Map<string, NodeJS.Timeout>();
  #time = 0;
  #held: { readonly pattern: RegExp; readonly responses: (() => void)[] } | undefined;

  /** Listens on loopback, and returns the options that lead a registry there. */
  async listen(
    tls?: SecureServerOptions & { readonly onlyGrpc?: boolean },
  ): Promise<{ servers: string[]; grpcPortOffset: number; user: string; password: string }> {
    const logIn = (request: IncomingMessage, response: ServerResponse): void => void this.#logIn(request, response);
    const grpc = tls === undefined ? createServer() : createSecureServer(tls);
    grpc.on("session", (session: Http2Session) => this.#accept(session));
    this.#servers.push(
      tls === undefined || tls.onlyGrpc ? createHttpServer(logIn) : createHttpsServer(tls, logIn),
      grpc,
    );
    for (const server of this.#servers) await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const [port = 0, grpcPort = 0] = this.#servers.map((server) => (server.address() as AddressInfo).port);
    return { servers: [`127.0.0.1:${port}`], grpcPortOffset: grpcPort - port, user: "ada", password: this.password };
  }

  /** The services and documents that any connection has subscribed to. */
  subscriptions(): string[] {
    return [...this.#clients.values()].flatMap(({ subscriptions }) => [...subscriptions]);
  }

  pushToAll(type: string, body: object = {}): void {
    for (const { push } of this.#clients.values()) push?.(type, body);
  }

  /** Delays the responses to the requests that match, until the returned function is called. */
  hold(pattern: RegExp): () => void {
    const responses: (() => void)[] = [];
    this.#held = { pattern, responses };
    return () => {
      this.#held = undefined;
      for (const respond of responses) respond();
    };
  }

  disconnectAll(): void {
    for (const session of this.#clients.keys()) session.destroy();
  }

  /** Returns how many instances there were. */
  deleteInstances(): number {
    const count = [...this.#clients.values()].flatMap(({ instances }) => [...instances.values()].flat()).length;
    for (const client of this.#clients.values())
      for (const key of client.instances.keys()) this.#publish(client, key, []);
    return count;
  }

  /** Changes an instance of the default namespace and group as the console does, which saves its whole row. */
  editInConsole(serviceName: string, port: number, change: Partial<Row>): void {
    const service = `public DEFAULT_GROUP ${serviceName}`;
    const row = this.#rowsOf(service).find((one) => one.port === port);
    if (row === undefined) throw new Error(`${serviceName} has no instance on port ${port}`);
    const saved = { ...row, ...change, metadata: { ...row.metadata, ...change.metadata } };
    if (isTooLong(saved)) throw new Error("The metadata exceeds 1,024 characters");
    this.#saved.set(`${service} ${row.ip}:${port}`, saved);
    this.#pushSoon(service);
  }

  /** Forgets tokens, documents and the console's changes. */
  wipe(): void {
    this.tokens.clear();
    this.#documents.clear();
    this.#saved.clear();
  }

  /** Writes a document of the default namespace. */
  write(group: string, dataId: string, content: string, tenant: string = ""): void {
    const key = `${tenant} ${group} ${dataId}`;
    this.#documents.set(key, content);
    this.#notify(key, "ConfigChangeNotifyRequest", { tenant, group, dataId });
  }

  close(): void {
    this.disconnectAll();
    for (const server of this.#servers) server.close();
  }

  async #logIn(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const form = new URLSearchParams((await request.toArray()).join(""));
    const user = form.get("username");
    if (user !== "ada") return void response.writeHead(500).end(`caused: User ${user} not found;`);
    if (form.get("password") !== this.password) return void response.writeHead(403).end("unknown user!");
    const accessToken = `token-${++this.logins}.`;
    this.tokens.add(accessToken);
    response.setHeader("connection", "close").end(JSON.stringify({ accessToken, tokenTtl: 100 }));
  }

  #accept(session: Http2Session): void {
    if (!this.isUp) return session.destroy();
    const client: Client = { instances: new Map(), subscriptions: new Set() };
    this.#clients.set(session, client);
    session.on("close", () => {
      this.#clients.delete(session);
      for (const key of client.instances.keys()) this.#publish(client, key, []);
    });
    session.on("stream", (stream: ServerHttp2Stream, headers) => {
      const reader = new FrameReader((prefix) => prefix.readUInt32BE(1), prefixBytes);
      const send = (type: string, body: object): void =>
        void (stream.destroyed || stream.write(encodePayload({ type, body }, "")));
      stream.on("error", () => {}).respond({ "content-type": "application/grpc" });
      stream.on("data", (chunk: Buffer) => {
        for (const message of this.isPaused ? [] : reader.push(chunk)) {
          const { type, body } = decodePayload(message);
          if (type === "ConnectionSetupRequest") client.push = send;
          if (headers[":path"] !== "/Request/request") continue;
          const hasToken = [...this.tokens].some((token) => message.includes(token));
          const answer = this.#answer(client, type, body as Fields, hasToken);
          const respond = (): void => {
            send(
              "Response",
              typeof answer === "number" ? { resultCode: 500, errorCode: answer } : { resultCode: 200, ...answer },
            );
            stream.end();
          };
          if (this.#held?.pattern.test(JSON.stringify(body))) this.#held.responses.push(respond);
          else respond();
        }
      });
    });
  }

  /** Returns the response's fields, or an error code. */
  #answer(client: Client, type: string, fields: Fields, hasToken: boolean): object | number {
    if (type === "ServerCheckRequest") return {};
    if (client.push === undefined) return 301;
    if (type === "HealthCheckRequest") return {};
    if (!hasToken || this.forbidden?.test(JSON.stringify(fields))) return 403;
    const service = `${fields.namespace} ${fields.groupName} ${fields.serviceName}`;
    const keyOf = ({ tenant, group, dataId }: Fields): string => `${tenant} ${group} ${dataId}`;
    const subscribe = (key: string, isOn: boolean): unknown => client.subscriptions[isOn ? "add" : "delete"](key);
    const content = this.#documents.get(keyOf(fields));
    switch (type) {
      case "InstanceRequest":
        return this.#publish(client, service, fields.type === "registerInstance" ? [fields.instance] : []);
      case "BatchInstanceRequest":
        return this.#publish(client, service, fields.instances);
      case "SubscribeServiceRequest":
        subscribe(service, fields.subscribe);
        return this.#describe(service);
      case "ServiceQueryRequest":
        return this.#describe(service);
      case "ServiceListRequest": {
        const keys = [...this.#clients.values()].flatMap(({ instances }) => [...instances.keys()]);
        const serviceNames = keys.filter((key) => key.startsWith(service)).map((key) => key.slice(service.length));
        return { count: serviceNames.length, serviceNames };
      }
      case "ConfigQueryRequest":
        if (this.lockedReads > 0) {
          this.lockedReads--;
          return { resultCode: 500, errorCode: 400, message: "requested file is being modified, please try later." };
        }
        return content === undefined ? 300 : { content, md5: md5Of(content) };
      case "ConfigPublishRequest":
        if (content !== undefined && (fields.casMd5 ?? md5Of(content)) !== md5Of(content)) return 500;
        this.write(fields.group, fields.dataId, fields.content, fields.tenant);
        return {};
      case "ConfigBatchListenRequest": {
        const contexts = fields.configListenContexts;
        for (const context of contexts) subscribe(keyOf(context), fields.listen);
        return { changedConfigs: contexts.filter((one) => md5Of(this.#documents.get(keyOf(one))) !== one.md5) };
      }
      default:
        return 302;
    }
  }

  #publish(client: Client, service: string, instances: readonly Row[]): object | number {
    if (instances.some(isTooLong)) return 400;
    client.instances.set(service, instances);
    this.#pushSoon(service);
    return {};
  }

  #pushSoon(service: string): void {
    clearTimeout(this.#pushes.get(service));
    const push = (): void => this.#notify(service, "NotifySubscriberRequest", this.#describe(service));
    this.#pushes.set(service, setTimeout(push, this.pushDelayMs));
  }

  #rowsOf(service: string): Row[] {
    const registered = [...this.#clients.values()].flatMap(({ instances }) => instances.get(service) ?? []);
    return registered.map((row) => {
      const saved = this.#saved.get(`${service} ${row.ip}:${row.port}`);
      return { ...row, ...saved, metadata: { ...row.metadata, ...saved?.metadata } };
    });
  }

  #describe(service: string): object {
    const hosts = this.#rowsOf(service).filter(({ enabled }) => enabled);
    return { serviceInfo: { name: service.split(" ")[2], lastRefTime: ++this.#time, hosts } };
  }

  #notify(key: string, type: string, body: object): void {
    for (const { subscriptions, push } of this.#clients.values()) if (subscriptions.has(key)) push?.(type, body);
  }
}

function isTooLong({ metadata }: Row): boolean {
  return Object.entries(metadata).reduce((sum, [key, value]) => sum + key.length + value.length, 0) > 1_024;
}

function md5Of(content: string | undefined): string {
  return content === undefined ? "" : createHash("md5").update(content).digest("hex");
}
