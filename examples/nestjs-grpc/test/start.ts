import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import type { TestContext } from "node:test";
import * as grpcJs from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";
import { Controller, Module } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import {
  GrpcMethod,
  type GrpcOptions,
  GrpcStreamCall,
  type MicroserviceOptions,
  Transport,
} from "@nestjs/microservices";
import { protoPath as healthProto } from "grpc-health-check";
import { AppModule, grpcOptions } from "../src/app.module";
import { PipitStrategy } from "../src/pipit-strategy";

export type Note = { text: string };

/** What a test adds to the application. */
export interface Setup {
  readonly options?: Partial<GrpcOptions["options"]>;
  /** Turns on mutual TLS. The self-signed certificate serves both ends. */
  readonly tls?: { cert: Buffer; key: Buffer };
  readonly unary?: (call: grpcJs.ServerUnaryCall<Note, Note>) => unknown;
  readonly download?: (call: grpcJs.ServerWritableStream<Note, Note>) => unknown;
  readonly upload?: (call: grpcJs.ServerReadableStream<Note, Note>, reply: grpcJs.sendUnaryData<Note>) => void;
  readonly chat?: (call: grpcJs.ServerDuplexStream<Note, Note>) => void;
}

const protoPath = ["stock.proto", "test/probe.proto"];
const reflectionProto = require.resolve("@grpc/reflection/build/proto/grpc/reflection/v1/reflection.proto");
const definitions = loadSync([...protoPath, healthProto, reflectionProto], grpcOptions.loader);

/** Starts the application on a transport, and returns grpc-js clients for it. */
export async function start(t: TestContext, transport: string, setup: Setup = {}) {
  const url = setup.options?.url ?? `127.0.0.1:${await freePort()}`;
  const options = {
    ...grpcOptions,
    package: ["shop", "probe"],
    protoPath,
    gracefulShutdown: false,
    url,
    ...setup.options,
  };
  const { tls } = setup;
  const credentials =
    tls && grpcJs.ServerCredentials.createSsl(tls.cert, [{ cert_chain: tls.cert, private_key: tls.key }], true);
  const microservice: MicroserviceOptions =
    transport === "Pipit"
      ? {
          strategy: new PipitStrategy(options, {
            tls: tls && { ...tls, ca: tls.cert, requestClientCert: true },
          }),
        }
      : { transport: Transport.GRPC, options: { ...options, credentials } };
  const app = await NestFactory.createMicroservice(moduleOf(setup), { ...microservice, logger: false });
  t.after(() => app.close());
  await app.listen();

  function connect(service: string, security = grpcJs.credentials.createInsecure()) {
    const Client = grpcJs.makeGenericClientConstructor(definitions[service] as grpcJs.ServiceDefinition, service);
    const client = new Client(url, security, {
      "grpc.max_receive_message_length": -1,
      "grpc.ssl_target_name_override": "localhost",
      "grpc.enable_http_proxy": 0,
    });
    t.after(() => client.close());
    return client;
  }
  return { app, connect, stock: connect("shop.Stock"), probe: connect("probe.Probe") };
}

/** The application, and a controller that runs the handlers of a test. */
function moduleOf(setup: Setup) {
  @Controller()
  class Probe {
    @GrpcMethod()
    unary(_request: Note, _metadata: unknown, call: never) {
      return setup.unary?.(call);
    }
    @GrpcMethod()
    download(_request: Note, _metadata: unknown, call: never) {
      return setup.download?.(call);
    }
    @GrpcStreamCall()
    upload(call: never, reply: never) {
      setup.upload?.(call, reply);
    }
    @GrpcStreamCall()
    chat(call: never) {
      setup.chat?.(call);
    }
  }
  @Module({ imports: [AppModule], controllers: [Probe] })
  class TestModule {}
  return TestModule;
}

/** NestJS's own transport does not report its port, so port 0 cannot be used. */
async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}
