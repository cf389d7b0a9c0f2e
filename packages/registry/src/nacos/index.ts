/// <reference types="node" preserve="true" />
import type { Registry } from "@pipit/core";
import { remoteRegistry, type RemoteRegistryOptions } from "../driver/index.ts";
import { nameIn, type ServiceNames } from "../instances/service-names.ts";
import { checkRemoteOptions } from "../remote/options.ts";
import { bindContext } from "../support/bind-context.ts";
import { nacosDriver } from "./driver.ts";
import { nacosServerOptionNames, type NacosServerOptions, openNacos } from "./open-client.ts";

export type { RemoteRegistryEvent, RemoteRegistryOptions } from "../remote/options.ts";
export type { Renewable } from "../remote/secrets.ts";
export type { RegistryTlsOptions } from "../remote/tls.ts";
export type { NacosServerOptions } from "./open-client.ts";

/** Options of {@link nacosRegistry}. */
export interface NacosRegistryOptions extends RemoteRegistryOptions, NacosServerOptions {
  /** The name in Nacos of each service, as an object or a function. Default: the service's own name. */
  readonly names?: ServiceNames | undefined;
}

/**
 * Creates a registry backed by the gRPC API of Nacos 2.1.1 or newer. It also finds the services that other frameworks
 * registered; for Dubbo's, use `dubboNacosRegistry`.
 *
 * During an outage, calls continue with the last known instances. Local instances are re-registered afterwards.
 *
 * @example
 * const registry = nacosRegistry({ servers: ["nacos-1:8848"], namespace: "shop" });
 * @throws TypeError or RangeError that names the invalid option
 */
export function nacosRegistry(options: NacosRegistryOptions = {}): Registry {
  const shared = checkRemoteOptions("nacosRegistry", options, {
    ...nacosServerOptionNames,
    names: "object | function",
  });
  const names = bindContext(options.names);
  const driver = nacosDriver(openNacos(options), (service) => nameIn(names, service));
  return remoteRegistry(driver, shared);
}
