/// <reference types="node" preserve="true" />
export { dubboNacosRegistry, type DubboNacosRegistryOptions } from "./registry/nacos/dubbo-nacos-registry.ts";
export type { RegisterMode } from "./registry/provider-options.ts";
