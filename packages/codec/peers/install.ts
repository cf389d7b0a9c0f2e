import { installDebianPackages } from "../../../tooling/debian-packages.ts";
import { installedTool } from "../../../tooling/tools.ts";

/** Installs Redis, and libraries that take only a `Buffer` as binary data. Returns the command and their folders. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  await installDebianPackages({ "redis-server": "redis-server" });
  return {
    REDIS_SERVER: "redis-server",
    IOREDIS: await installedTool("ioredis", "6.2.0"),
    // The test is about these earlier major versions, which the README names.
    NODE_REDIS: await installedTool("redis", "4.7.1"),
    EXPRESS: await installedTool("express", "4.22.3"),
  };
}
