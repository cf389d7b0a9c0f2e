import { RegistryRefusal } from "@pipit/registry-drivers/driver";
import type { ConfigKey, NacosConfiguration, NacosNaming } from "@pipit/registry-drivers/internal";
import type { ServiceSelector } from "../dubbo-url.ts";
import type { ServiceSettings } from "../provider-options.ts";
import { drainingCategory } from "../provider-url.ts";

/*
 * Where Dubbo stores its records in Nacos. The naming service has the providers of an interface, with their URL's
 * parameters as metadata, and the instances of an application. The configuration service has everything else.
 */

/** The services of Nacos, and the local settings. */
export interface NacosLayout extends ServiceSettings {
  readonly naming: NacosNaming;
  readonly configuration: NacosConfiguration;
}

/** `interface:version:group`, in which absent parts are empty. */
export function serviceKey(service: string, { version = "", group = "" }: ServiceSelector): string {
  return `${service}:${version}:${group}`;
}

/** The Nacos service whose instances are the providers of an interface. */
export function providersName(service: string, selector: ServiceSelector): string {
  return nacosName(`providers:${serviceKey(service, selector)}`);
}

/** The Nacos service whose instances are the Pipit providers of an interface that are not serving. */
export function drainingName(service: string): string {
  return nacosName(`${drainingCategory}:${service}`);
}

/** Rethrows any error but a refusal, since a user's permissions may cover only Dubbo's own names. */
export function ignoreRefusal(error: unknown): void {
  if (!(error instanceof RegistryRefusal)) throw error;
}

/** Replaces the `$` of a nested Java class, which Nacos forbids, as Java does. */
export function nacosName(name: string): string {
  return name.replaceAll("$", "___");
}

/** The document that lists the applications that export a service. */
export function mappingKey(service: string): ConfigKey {
  return configKey(service, "mapping");
}

/** The document that lists the services of an application's revision. */
export function metadataKey(application: string, revision: string): ConfigKey {
  return configKey(application, revision);
}

/** The document of a rule, such as `users.tag-router`. */
export function ruleKey(name: string): ConfigKey {
  return configKey(name, "dubbo");
}

function configKey(dataId: string, group: string): ConfigKey {
  return { dataId: nacosName(dataId).replaceAll("/", "-"), group };
}
