import type { Format } from "../fixtures.ts";
import type { RegistryKind } from "../registry-servers.ts";
import { type EarlierRelease, releasesSince } from "../sources.ts";

/** The first release with each registry. */
const firstReleases: Readonly<Record<RegistryKind, EarlierRelease>> = {
  etcd: "0.2",
  zookeeper: "0.2",
  dubbo: "0.2",
  consul: "1.1",
  nacos: "1.1",
  "dubbo-nacos": "1.1",
};

export const registryKinds = Object.keys(firstReleases) as readonly RegistryKind[];

/** The servers that a release registers. A canary has a tag and a weight. */
export function registrationsOf(release: EarlierRelease) {
  return registryKinds
    .filter((kind) => releasesSince(firstReleases[kind]).includes(release))
    .flatMap((kind) => {
      const hasTags = release !== "0.2" && !kind.startsWith("dubbo");
      return (hasTags ? ["plain", "canary"] : ["plain"]).map((name) => ({
        kind,
        name,
        namespace: `${kind}-${release}-${name}`,
      }));
    });
}

interface Registration {
  /** The port of the registered server. */
  readonly port: unknown;
  /** The entries, as the writer's release listed them. */
  readonly entries: unknown;
  /** The dump of the registry's server. */
  readonly stored: unknown;
}

/** Each registration, by its namespace. */
export const registryEntries: Format<Record<string, Registration>> = {
  name: "registry-entries",
  since: "0.2",
  async write(releases, release, servers) {
    const registrations: Record<string, Registration> = {};
    for (const { kind, name, namespace } of registrationsOf(release)) {
      const server = (await servers.registries())[kind];
      const writer = await releases.start(release, "registered", name, kind, namespace, JSON.stringify(server.options));
      const port = writer.last;
      registrations[namespace] = { port, entries: await writer.ask("entries"), stored: await server.dump(namespace) };
      await writer.kill();
    }
    return registrations;
  },
};
