import type { Proto, ProtoFile } from "@pipit/protobuf";
import { bidi, codeToNumber, type Method, RpcError, service } from "@pipit/core";
import { rawMessages } from "@pipit/connection/unstable";
import { delimited, fieldsOf, integerOf, varint } from "../rules/plain-fields.ts";
import { DescribedFiles } from "./described-files.ts";
import type { FoundMethod, Lookup } from "../formats/formats.ts";
import { hasHealth, healthProto } from "./health.ts";

/*
 * gRPC's reflection, by which tools such as grpcurl learn what a server has: `grpc.reflection.v1` and `v1alpha`, which differ only in name.
 * The client sends questions, and each gets one answer.
 */

const paths = /^\/grpc\.reflection\.(?:v1|v1alpha)\.ServerReflection\/ServerReflectionInfo$/;

/** Numbers of the fields that matter (`reflection.proto`). */
const Question = {
  fileByName: 3,
  fileWithSymbol: 4,
  fileWithExtension: 5,
  extensionNumbers: 6,
  listServices: 7,
} as const;
const Answer = { host: 1, question: 2, files: 4, extensionNumbers: 5, services: 6, error: 7 } as const;

/** The health check, which every port has, and the name by which others import its file. */
const healthName = "grpc.health.v1.Health";
const healthPath = "grpc/health/v1/health.proto";

/** A request holds one file or symbol name. The response repeats the request, and is built byte by byte. */
const maxQuestionBytes = 16 * 1024;

const decoder = new TextDecoder();
const encoder = new TextEncoder();

/** Answers questions about `.proto` files. */
export class Reflection {
  readonly #protos: readonly Proto[];
  readonly #files: DescribedFiles;
  readonly #isPublic: boolean;
  /** Both versions have this name for `identify`, `authorize` and interceptors. */
  readonly #method: Method = service("grpc.reflection.v1.ServerReflection", { serverReflectionInfo: bidi() }).methods
    .serverReflectionInfo;

  /** @param isPublic whether calls skip `authorize` and interceptors */
  constructor(protos: readonly Proto[], isPublic: boolean) {
    this.#isPublic = isPublic;
    this.#protos = protos;
    this.#files = new DescribedFiles(protos);
    if (this.#files.fileWith(healthName) === undefined) {
      this.#files.add(healthProto().files[0] as ProtoFile, healthPath);
    }
  }

  /** The service itself, if `path` is for it. */
  find(path: string, lookup: Lookup): FoundMethod | undefined {
    if (!paths.test(path)) return undefined;
    const format = { path, request: rawMessages, response: rawMessages, errors: new Map() };
    const handler = (questions: unknown): unknown => this.#answerAll(questions as AsyncIterable<Uint8Array>, lookup);
    return { method: this.#method, format, builtIn: { handler, isPublic: this.#isPublic } };
  }

  async *#answerAll(questions: AsyncIterable<Uint8Array>, lookup: Lookup): AsyncGenerator<Uint8Array> {
    for await (const question of questions) {
      if (question.length > maxQuestionBytes) {
        const text = `Reflection request of ${question.length} bytes: at most ${maxQuestionBytes} are accepted`;
        throw new RpcError("resource_exhausted", text);
      }
      yield this.#answer(question, lookup);
    }
  }

  #answer(question: Uint8Array, lookup: Lookup): Uint8Array {
    const fields = new Map(fieldsOf(question));
    const text = (number: number): string => decoder.decode(fields.get(number));
    let answer: number[];
    if (fields.has(Question.listServices)) answer = this.#listServices(lookup);
    else if (fields.has(Question.fileByName)) answer = this.#fileOf(text(Question.fileByName));
    else if (fields.has(Question.fileWithSymbol)) {
      const symbol = text(Question.fileWithSymbol);
      answer = this.#fileOf(this.#files.fileWith(symbol) ?? symbol);
    } else if (fields.has(Question.fileWithExtension)) answer = this.#fileWithExtension(fields);
    else if (fields.has(Question.extensionNumbers)) answer = this.#extensionsOf(text(Question.extensionNumbers));
    else answer = errorOf("unimplemented", "This question is not known here");
    return Uint8Array.from([
      ...delimited(Answer.host, fields.get(1) ?? []),
      ...delimited(Answer.question, question),
      ...answer,
    ]);
  }

  /** The services of the files that this server has. */
  #listServices(lookup: Lookup): number[] {
    const services = this.#protos.flatMap((proto) => [...proto.services.values()]);
    const served = services.filter(({ name, methods }) => methods.some((method) => lookup(name, method.name)));
    const names = new Set(served.map(({ name }) => name));
    if (hasHealth(lookup)) names.add(healthName);
    return delimited(
      Answer.services,
      Array.from(names).flatMap((name) => delimited(1, delimited(1, encoder.encode(name)))),
    );
  }

  #fileOf(name: string): number[] {
    const encoded = this.#files.encoded(name);
    return encoded === undefined
      ? errorOf("not_found", `No ${name} here`)
      : delimited(Answer.files, delimited(1, encoded));
  }

  #fileWithExtension(fields: ReadonlyMap<number, Uint8Array>): number[] {
    const question = fields.get(Question.fileWithExtension) ?? new Uint8Array();
    const type = decoder.decode(new Map(fieldsOf(question)).get(1));
    const number = integerOf(question, 2);
    return this.#fileOf(this.#files.fileWithExtension(type, number) ?? `extension ${number} of ${type}`);
  }

  /** Messages without extensions have an empty list: grpcurl asks about each message that could have some. */
  #extensionsOf(type: string): number[] {
    if (this.#files.fileWith(type) === undefined) return errorOf("not_found", `No ${type} here`);
    const numbers = this.#files.extensionsOf(type).flatMap(varint);
    return delimited(Answer.extensionNumbers, [...delimited(1, encoder.encode(type)), ...delimited(2, numbers)]);
  }
}

function errorOf(code: "not_found" | "unimplemented", message: string): number[] {
  const number = [0x08, ...varint(codeToNumber(code))];
  return delimited(Answer.error, [...number, ...delimited(2, encoder.encode(message))]);
}
