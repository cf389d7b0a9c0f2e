import { loadProtos, ProtoFormats, type ProtoSource } from "@pipit/grpc/wire";
import type { Transport } from "@pipit/core";
import { checkOptions, describeValue, type OptionNames } from "@pipit/core/internal";
import { tcpStreams, type TlsOptions } from "@pipit/transport-tcp";
import { AttachmentNames } from "../calls/attachment-names.ts";
import { DubboShare } from "../calls/dubbo-share.ts";
import { type Overload, Signatures } from "../calls/signatures.ts";
import { createClassicTransport } from "../classic/create-classic-transport.ts";
import { createTripleTransport } from "../triple/create-triple-transport.ts";

/** Options of {@link dubbo}. */
export interface DubboOptions {
  /**
   * `triple` runs over HTTP/2, and carries streams; Dubbo 3 speaks it. `dubbo` is the classic protocol, which all versions speak. Default `triple`.
   */
  readonly protocol?: "triple" | "dubbo" | undefined;
  /** Version of the services, as Java's `@DubboService(version = "1.0.0")`. A server then refuses callers that ask for another one. */
  readonly version?: string | undefined;
  /** Group of the services, as Java's `@DubboService(group = "eu")`. A server then refuses callers that ask for another one. */
  readonly group?: string | undefined;
  /**
   * Types of the parameters, by the name of the method in the contract: `{ findUser: ["int", "java.lang.String"] }`. If the method has another name in
   * Java: `{ findByName: "findUser(java.lang.String)" }`. Needed where Java has several methods of one name, by providers of Dubbo 2.7.6 to 2.7.8, and
   * for exceptions to arrive with their fields. Structs and enumerations in such requests need the names of their classes.
   */
  readonly overloads?: Readonly<Record<string, Overload>> | undefined;
  /**
   * Names of attachments that have capitals in Java: `["traceId"]`. Metadata have them in lower case, as `traceid`. Java takes `traceid` for another
   * attachment, so name those here that Java shall get.
   */
  readonly attachments?: readonly string[] | undefined;
  /**
   * For `triple`: `.proto` files of services that Java also defines in them, as for `grpc()`. Those are plain gRPC, so clients of any language can call
   * them on the same port. All other services are Java interfaces.
   */
  readonly proto?: ProtoSource | readonly ProtoSource[] | undefined;
  /** Uses TLS with these options. `true` is TLS with all defaults. Default: no TLS. */
  readonly tls?: TlsOptions | true | undefined;
}

const optionNames: OptionNames<DubboOptions> = {
  protocol: 1,
  version: 1,
  group: 1,
  overloads: 1,
  attachments: 1,
  proto: 1,
  tls: 1,
};

/**
 * A transport that speaks with Java services of Apache Dubbo. The name of a contract is that of the Java interface, and a request that is a tuple has
 * an argument for each element.
 *
 * @example
 * const Users = service("org.acme.UserService", { findUser: unary(tuple([i32, string]), User) });
 * const client = createClient({ target: "127.0.0.1:50051", transport: dubbo() });
 * await client.service(Users).findUser([7, "eu"]);
 * @throws TypeError for an option that does not exist, or is malformed
 */
export function dubbo(options: DubboOptions = {}): Transport {
  checkOptions("dubbo", options, optionNames);
  const { protocol = "triple", version, group, overloads, attachments, proto, tls } = options;
  if (protocol !== "dubbo" && protocol !== "triple") {
    throw new TypeError(`dubbo({ protocol }): expected "triple" or "dubbo", got ${describeValue(protocol)}`);
  }
  const share = new DubboShare(new Signatures(overloads), group, version, new AttachmentNames(attachments));
  const tlsOptions = tls === true ? {} : tls;
  if (protocol === "dubbo") return createClassicTransport(tcpStreams({ tls: tlsOptions }), share);
  const streams = tcpStreams(tlsOptions === undefined ? {} : { tls: { ...tlsOptions, alpn: ["h2"] } });
  const plain = proto === undefined ? undefined : new ProtoFormats(loadProtos("dubbo", proto));
  return createTripleTransport(streams, share, { isSecure: tls !== undefined, plain });
}
