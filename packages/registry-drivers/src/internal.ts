/// <reference types="node" preserve="true" />
/** For Pipit packages that build on a registry server. Not public API: any release may change it. */
export { type ConfigKey, NacosConfiguration } from "./nacos/configuration.ts";
export { addressOf, type NacosInstance, type NacosNaming } from "./nacos/naming.ts";
export { nacosServerOptionNames, type NacosServerOptions, openNacos } from "./nacos/open-client.ts";
export { Removals } from "./nacos/removals.ts";
export { checkRemoteOptions } from "./remote/options.ts";
export { RecordList } from "./remote/record-list.ts";
export { listServices, listUnder } from "./remote/remote-registry.ts";
export { identitySettings } from "./remote/tls.ts";
export type { ZooKeeperClient } from "./zookeeper/client.ts";
export { hasCode, zooKeeperCodes } from "./zookeeper/connection.ts";
export {
  type OpenedZooKeeper,
  openZooKeeper,
  type ZooKeeperServerOptions,
  zooKeeperServerOptionNames,
} from "./zookeeper/open-client.ts";
