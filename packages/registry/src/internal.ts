/// <reference types="node" preserve="true" />
/** For Pipit packages that build on a registry server. Not public API: any release may change it. */
export { checkRemoteOptions } from "./remote/options.ts";
export { listServices } from "./remote/remote-registry.ts";
export type { ZooKeeperClient } from "./zookeeper/client.ts";
export { hasCode, zooKeeperCodes } from "./zookeeper/connection.ts";
export {
  type OpenedZooKeeper,
  openZooKeeper,
  type ZooKeeperServerOptions,
  zooKeeperServerOptionNames,
} from "./zookeeper/open-client.ts";
