/// <reference types="node" preserve="true" />
// For authors of registries that are backed by a server.
export { createInstance } from "@pipit/registry/internal";
export {
  type EntrySession,
  type RegistryDriver,
  RegistryRefusal,
  type RemoteEntry,
  type WatchListener,
} from "../remote/driver.ts";
export { decodeEntry, encodeEntry } from "../remote/entry-format.ts";
export type { RemoteRegistryEvent, RemoteRegistryOptions } from "../remote/options.ts";
export { remoteRegistry } from "../remote/remote-registry.ts";
