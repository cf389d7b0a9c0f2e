/// <reference types="node" preserve="true" />
export { dubboRegistry, type DubboRegistryOptions } from "./registry/zookeeper/dubbo-registry.ts";
export type { RegisterMode } from "./registry/provider-options.ts";
