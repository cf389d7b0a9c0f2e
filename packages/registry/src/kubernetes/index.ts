/// <reference types="node" preserve="true" />
import type { Registry } from "@pipit/core";
import { boundHere } from "../support/bound-here.ts";
import { builtin } from "../system/builtin.ts";
import { joinHostPort } from "../support/address.ts";
import { HttpClient, parseEndpoint } from "../remote/http-client.ts";
import { checkRemoteOptions, type RemoteRegistryOptions } from "../remote/options.ts";
import { remoteRegistry } from "../remote/remote-registry.ts";
import { checkSecret, type Renewable, renewing } from "../remote/secrets.ts";
import type { RegistryTlsOptions } from "../remote/tls.ts";
import { nameIn } from "../instances/service-names.ts";
import { systemClock } from "../system/system-clock.ts";
import { kubernetesDriver } from "./driver.ts";
import { parseKubernetesService } from "./service-name.ts";

export type { RemoteRegistryEvent, RemoteRegistryOptions } from "../remote/options.ts";
export type { Renewable } from "../remote/secrets.ts";
export type { RegistryTlsOptions } from "../remote/tls.ts";

/** Where Kubernetes puts what a pod needs to use the API. The token there is renewed every hour. */
const accountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";

/** Options of {@link kubernetesRegistry}. In a pod only `names` is needed. */
export interface KubernetesRegistryOptions extends RemoteRegistryOptions {
  /**
   * The Kubernetes Service of each service, as an object or a function: `quotes`, `quotes:rpc` with the name of a port, or `quotes.shop:50051`
   * with a namespace and the port of the pods. Default: the service name is the name of the Service.
   */
  readonly names?: Readonly<Record<string, string>> | ((service: string) => string) | undefined;
  /** Namespace of Services that name none. Default: that of the pod. */
  readonly namespace?: string | undefined;
  /** URL of the API server. Default: that of the pod's cluster. */
  readonly server?: string | undefined;
  /** Token for the API: a string, or a function that is called for each request. Default: that of the pod's service account. */
  readonly token?: Renewable<string> | undefined;
  /** Certificates. Default: the API server must have one of the pod's cluster. */
  readonly tls?: RegistryTlsOptions | undefined;
}

const ownOptionNames: Readonly<Record<Exclude<keyof KubernetesRegistryOptions, keyof RemoteRegistryOptions>, 1>> = {
  names: 1,
  namespace: 1,
  server: 1,
  token: 1,
  tls: 1,
};

/**
 * Creates a registry that follows the pods behind the Services of Kubernetes 1.21 or newer, by their `EndpointSlice`s.
 *
 * Clients learn of a new pod when its readiness probe succeeds, and of a leaving one when its deletion begins. While the API server is away, the
 * last known pods stay. An instance has the pod's name as its id, and generation 0. `register` rejects: Kubernetes registers the pods.
 *
 * @example
 * const registry = kubernetesRegistry({ names: { "example.Quotes": "quotes:rpc" } });
 * @throws TypeError that names the wrong option, or if this is no pod and `server` is absent
 */
export function kubernetesRegistry(options: KubernetesRegistryOptions = {}): Registry {
  checkRemoteOptions("kubernetesRegistry", options, ownOptionNames);
  const { namespace, token } = options;
  const names = boundHere(options.names);
  const clock = options.clock ?? systemClock;
  const isInPod = options.server === undefined;
  const endpoint = parseEndpoint("server", options.server ?? podServer());
  const tls = options.tls ?? (isInPod ? { ca: () => readAccount("ca.crt") } : undefined);
  const tokenSource = token ?? (isInPod ? () => readAccount("token") : undefined);
  if (!isInPod && namespace === undefined) throw new TypeError("Option namespace is needed together with server");
  const http = new HttpClient({ endpoints: [endpoint], tls, clock, check: { method: "GET", path: "/version" } });
  const driver = kubernetesDriver({
    http,
    server: `Kubernetes at ${endpoint.origin}`,
    resolve: (service) => parseKubernetesService(nameIn(names, service)),
    namespace: async () => namespace ?? (await readAccount("namespace")).trim(),
    token: tokenSource === undefined ? undefined : renewing(tokenSource, checkSecret("token"), clock),
    clock,
  });
  return remoteRegistry(driver, options);
}

/** @throws TypeError if this is no pod */
function podServer(): string {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port = "443" } = process.env;
  if (host !== undefined && host !== "") return `https://${joinHostPort(host, Number(port))}`;
  throw new TypeError(
    "This process runs in no pod of Kubernetes (KUBERNETES_SERVICE_HOST is not set): give option server",
  );
}

function readAccount(file: string): Promise<string> {
  return builtin("node:fs").promises.readFile(`${accountFolder}/${file}`, "utf8");
}
