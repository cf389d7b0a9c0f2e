import { promises } from "node:fs";
import { createClient, type PipitClient } from "@pipit/client";
import { isRpcError, type Service } from "@pipit/core";
import { tcp } from "@pipit/transport-tcp";
import { makeCall } from "./call.ts";
import {
  type Command,
  type CommandOptions,
  withUsageErrors,
  readCommandLine,
  type TlsFiles,
  usage,
  UsageError,
  isAddress,
} from "./command-line.ts";
import { contractSource } from "./contract-source.ts";
import { contractsOfServer, findMethod, findServices, moduleOfFile } from "./contracts.ts";
import { findServers, printInstances, printMembers } from "./cluster.ts";
import { generateModule, writeModule } from "./generate-command.ts";
import { moduleOfProto } from "./idl/proto/generate-proto.ts";
import { checkFile, exportFile, importFile } from "./idl-commands.ts";
import { contractsOfIdl, grpcTransport, idlTransport } from "./idl-server.ts";
import { toJson } from "./json-values.ts";
import { templateOf } from "./request-template.ts";
import { schemaOf } from "./schemas.ts";
import { printHealth, printStats, watchHealth } from "./server-state.ts";
import type { Terminal } from "./terminal.ts";
import { encodingOf } from "./text-input.ts";

const exitCodes = { ok: 0, failed: 1, usage: 2 } as const;

/** Runs a command line. Returns the exit code. */
export async function runCommand(args: readonly string[], terminal: Terminal): Promise<number> {
  try {
    const { command, options } = readCommandLine(args);
    return (await run(command, options, terminal)) ? exitCodes.ok : exitCodes.failed;
  } catch (thrown) {
    // An invalid message in a request stream fails the call, and arrives here as the `cause` of the RpcError.
    const error = isRpcError(thrown) && thrown.cause instanceof UsageError ? thrown.cause : thrown;
    terminal.printError(describeError(error));
    return error instanceof UsageError ? exitCodes.usage : exitCodes.failed;
  }
}

/** Runs a command. Returns false if it completed with a negative result, such as a failed check. */
async function run(command: Command, options: CommandOptions, terminal: Terminal): Promise<boolean> {
  switch (command.type) {
    case "help":
      await terminal.print(usage);
      return true;
    case "version":
      await terminal.print(terminal.version());
      return true;
    case "call":
      await withClient(command.address, command.method, options, terminal, async (client) => {
        const contracts = await contractsOf(client, options);
        await makeCall(client, findMethod(contracts, command.method), command.messages, options, terminal);
      });
      return true;
    case "template": {
      const contracts = await contractsAt(command.address, command.method, options, terminal);
      const { request } = findMethod(contracts, command.method);
      await terminal.print(JSON.stringify(templateOf(schemaOf(request)), undefined, 2));
      return true;
    }
    case "describe": {
      const contracts = await contractsAt(command.address, command.service, options, terminal);
      await terminal.print(contractSource(findServices(contracts, command.service)));
      return true;
    }
    case "health":
      return withClient(command.address, command.service, options, terminal, (client) =>
        (options.watch ? watchHealth : printHealth)(client, command.service, options, terminal),
      );
    case "stats":
      await withClient(command.address, command.service, options, terminal, (client) =>
        printStats(client, options, terminal),
      );
      return true;
    case "members":
      await printMembers(command.seed, options, terminal);
      return true;
    case "instances":
      await printInstances(command.seed, command.service, options, terminal);
      return true;
    case "generate": {
      const [first, ...services] = command.inputs;
      const lossless = { ...options, optional: false, lossless: true };
      const text = isAddress(first)
        ? await moduleOfServer(first, services, lossless)
        : generateModule(command.inputs, lossless);
      return writeModule(text, options, terminal);
    }
    case "import":
      await (isAddress(command.file)
        ? terminal.print(await moduleOfServer(command.file, command.service ?? [], options))
        : importFile(command.file, options, terminal));
      return true;
    case "export":
      return exportFile(command.contract, command.file, options, terminal);
    case "check":
      return checkFile(command.contract, command.file, options, terminal);
  }
}

/** Returns the source of a module with a gRPC server's contracts and schema, using server reflection. */
async function moduleOfServer(address: string, services: string | string[], options: CommandOptions): Promise<string> {
  // Loaded on demand, because the module parses `reflection.proto` when it is imported.
  const { protoOfServer, reflectionProtos } = await import("./grpc-reflection.ts");
  const transport = await grpcTransport(reflectionProtos, options.tls && (await readTls(options.tls)));
  const client = withUsageErrors(() => createClient({ target: address, transport }));
  try {
    return moduleOfProto(await protoOfServer(client, services, options.metadata), options);
  } finally {
    await client.close({ graceMs: 0 });
  }
}

/** The contracts from `--contract` or `--idl`, or else from server reflection. */
async function contractsOf(client: PipitClient, options: CommandOptions): Promise<readonly Service[]> {
  return (await givenContracts(options)) ?? contractsOfServer(client, options);
}

async function givenContracts({ contract, idl }: CommandOptions): Promise<readonly Service[] | undefined> {
  if (contract !== undefined) return (await moduleOfFile(contract)).contracts;
  return idl === undefined ? undefined : contractsOfIdl(idl);
}

/** Loads the contracts through reflection at `address`. `--contract` or `--idl`, if given, is used instead. */
async function contractsAt(
  address: string | undefined,
  name: string | undefined,
  options: CommandOptions,
  terminal: Terminal,
): Promise<readonly Service[]> {
  if (address === undefined) return (await givenContracts(options)) ?? [];
  return withClient(address, name, options, terminal, (client) => contractsOf(client, options));
}

/** Runs `use` with a client for `address`. With `gossip:SEED`, `name` (SERVICE or SERVICE/METHOD) selects servers. */
async function withClient<T>(
  address: string,
  name: string | undefined,
  options: CommandOptions,
  terminal: Terminal,
  use: (client: PipitClient) => Promise<T>,
): Promise<T> {
  const { idl, thrift } = options;
  const tls = options.tls && (await readTls(options.tls));
  const seed = /^gossip:(.*)$/.exec(address)?.[1];
  const service = name?.split("/")[0];
  if (seed !== undefined && service === undefined)
    throw new UsageError(`${address} must be followed by a service name`);
  const target = seed === undefined ? address : await findServers(seed, service as string, options, terminal);
  const transport = idl !== undefined ? await idlTransport(idl, thrift, tls) : tls && tcp({ tls });
  const client = withUsageErrors(() => createClient({ target, transport }));
  try {
    return await use(client);
  } finally {
    await client.close({ graceMs: 0 });
  }
}

async function readTls({ ca, cert, key, serverName }: TlsFiles) {
  const read = async (path: string | undefined) => {
    if (path === undefined) return undefined;
    const bytes = await promises.readFile(path);
    return bytes.toString(encodingOf(bytes));
  };
  return { ca: await read(ca), cert: await read(cert), key: await read(key), serverName };
}

function describeError(error: unknown): string {
  if (error instanceof UsageError) return `${error.message}\nSee "pipit help"`;
  if (!isRpcError(error)) return (error as Error).message;
  const data = error.error === undefined ? "" : `\n${toJson(error.data)}`;
  return `${error.code}: ${error.message}${data}`;
}
