/** Asks a server of gRPC which services it has, by `grpc.reflection`. */
import { parseProto, type Proto, protobuf, readProto } from "@pipit/protobuf";
import type { PipitClient } from "@pipit/client";
import { array, bytes, i32, string, struct, union } from "@pipit/codec";
import { bidi, isRpcError, service } from "@pipit/core";
import { UsageError } from "./command-line.ts";
import { type FileDescriptor, textOfDescriptor } from "./idl/proto/descriptor-text.ts";

/** Servers have one of these, or both. They differ only in name. */
const versions = ["v1", "v1alpha"] as const;

/** What is asked and answered, of `reflection.proto`. */
export const reflectionProtos: readonly Proto[] = versions.map((version) =>
  parseProto(`
    syntax = "proto3";
    package grpc.reflection.${version};
    service ServerReflection {
      rpc ServerReflectionInfo (stream ServerReflectionRequest) returns (stream ServerReflectionResponse);
    }
    message ServerReflectionRequest {
      oneof message_request { string file_by_filename = 3; string file_containing_symbol = 4; string list_services = 7; }
    }
    message ServerReflectionResponse {
      oneof message_response {
        FileDescriptorResponse file_descriptor_response = 4;
        ListServiceResponse list_services_response = 6;
        ErrorResponse error_response = 7;
      }
    }
    message FileDescriptorResponse { repeated bytes file_descriptor_proto = 1; }
    message ListServiceResponse { repeated ServiceResponse service = 1; }
    message ServiceResponse { string name = 1; }
    message ErrorResponse { int32 error_code = 1; string error_message = 2; }`),
);

const Question = union({ fileByFilename: string, fileContainingSymbol: string, listServices: string });
const Answer = union({
  fileDescriptorResponse: struct({ fileDescriptorProto: array(bytes) }),
  listServicesResponse: struct({ service: array(struct({ name: string })) }),
  errorResponse: struct({ errorCode: i32, errorMessage: string }),
});

function contractOf(version: (typeof versions)[number]) {
  return service(`grpc.reflection.${version}.ServerReflection`, {
    serverReflectionInfo: bidi(struct({ messageRequest: Question }), struct({ messageResponse: Answer })),
  });
}

/** Services that belong to gRPC itself. */
const builtIn = /^grpc\.(?:reflection|health|channelz)\./;

/** Most files that are asked for, so that no server can go on for ever. */
const maxFiles = 1000;

const descriptorProto = parseProto('syntax = "proto3"; import "google/protobuf/descriptor.proto";');
const plain = { "~standard": { version: 1, vendor: "pipit", validate: (value: unknown) => ({ value }) } } as const;

/**
 * The file with the services of a server, and what it imports.
 *
 * @param wanted a service, or the last part of its name. Needed if the services are in several files
 * @throws UsageError if the server has no reflection, or not this service
 */
export async function protoOfServer(client: PipitClient, wanted: string | undefined): Promise<Proto> {
  const server = await ServerFiles.of(client);
  const services = server.services.filter((name) => wanted === undefined || `.${name}`.endsWith(`.${wanted}`));
  const all = server.services.join(", ");
  if (services.length === 0) throw new UsageError(`There is no service "${wanted}"; there are ${all}`);
  const mains = new Set<string>();
  for (const name of services) mains.add(await server.fileWith(name));
  const [name = "", ...more] = mains;
  if (more.length > 0) throw new UsageError(`The services are in several files. Name one after the address: ${all}`);
  return server.read(name);
}

class ServerFiles {
  readonly services: readonly string[];
  readonly #ask: Ask;
  readonly #files = new Map<string, FileDescriptor>();
  readonly #codec = protobuf(plain, descriptorProto, "google.protobuf.FileDescriptorProto");

  constructor(services: readonly string[], ask: Ask) {
    this.services = services;
    this.#ask = ask;
  }

  static async of(client: PipitClient): Promise<ServerFiles> {
    for (const version of versions) {
      const ask = askBy(client, version);
      try {
        const answer = await ask({ type: "listServices", value: "" });
        const listed = answer.type === "listServicesResponse" ? answer.value.service.map(({ name }) => name) : [];
        return new ServerFiles(
          listed.filter((name) => !builtIn.test(name)),
          ask,
        );
      } catch (error) {
        if (!isRpcError(error) || error.code !== "unimplemented") throw error;
      }
    }
    throw new UsageError("This server does not describe itself by reflection. Import its .proto");
  }

  /** The name of the file that has a service. */
  async fileWith(name: string): Promise<string> {
    const files = await this.#get({ type: "fileContainingSymbol", value: name });
    const names = (file: FileDescriptor): readonly string[] =>
      file.service.map((one) => (file.package === undefined ? one.name : `${file.package}.${one.name}`));
    const main = files.find((file) => names(file).includes(name));
    if (main?.name === undefined) throw new Error(`The server did not send the file of ${name}`);
    return main.name;
  }

  /** A file with all that it imports. */
  async read(name: string): Promise<Proto> {
    const texts = new Map<string, Uint8Array>();
    const missing = [name];
    for (let path = missing.pop(); path !== undefined; path = missing.pop()) {
      // Those of Protobuf itself are known.
      if (texts.has(path) || path.startsWith("google/protobuf/")) continue;
      if (texts.size === maxFiles) throw new Error(`${name} imports more than ${maxFiles} files`);
      if (!this.#files.has(path)) await this.#get({ type: "fileByFilename", value: path });
      const file = this.#files.get(path);
      if (file === undefined) throw new Error(`The server did not send ${path}`);
      texts.set(path, new TextEncoder().encode(textOfDescriptor(file)));
      missing.push(...file.dependency);
    }
    return readProto(name, (path) => texts.get(path));
  }

  /** Servers send the file that was asked for, and some also those that it imports. */
  async #get(question: QuestionValue): Promise<readonly FileDescriptor[]> {
    const answer = await this.#ask(question);
    const encoded = answer.type === "fileDescriptorResponse" ? answer.value.fileDescriptorProto : [];
    const files = encoded.map((one) => this.#codec.decode(one) as FileDescriptor);
    for (const file of files) this.#files.set(file.name ?? "", file);
    return files;
  }
}

type QuestionValue = Parameters<typeof Question.encode>[0];
type AnswerValue = ReturnType<typeof Answer.decode>;
type Ask = (question: QuestionValue) => Promise<AnswerValue>;

function askBy(client: PipitClient, version: (typeof versions)[number]): Ask {
  const { serverReflectionInfo } = client.service(contractOf(version));
  return async (question) => {
    for await (const { messageResponse } of serverReflectionInfo([{ messageRequest: question }])) {
      if (messageResponse.type === "errorResponse") throw new Error(messageResponse.value.errorMessage);
      return messageResponse;
    }
    throw new Error("The server gave no answer about its services");
  };
}
