import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/**
 * The upgrade steps that were written after a release, as one line of text. They are in the changesets, until
 * `npm run release:version` moves them to the changelog. Each section but "New features" consists of steps.
 *
 * @param release such as `1.10`
 */
export function upgradeStepsAfter(release: string, repository: string): string {
  const read = (path: string): string => readFileSync(join(repository, path), "utf8");
  const changesets = readdirSync(join(repository, ".changeset")).filter((name) => name.endsWith(".md"));
  const laterReleases = read("packages/pipit/CHANGELOG.md")
    .split(/^## /mu)
    .filter((section) => {
      const [version] = /^\d+\.\d+\.\d+/u.exec(section) ?? [];
      return version !== undefined && version.localeCompare(`${release}.0`, "en", { numeric: true }) > 0;
    });
  return [...changesets.map((name) => read(`.changeset/${name}`)), ...laterReleases]
    .flatMap((text) => text.split(/^### /mu).slice(1))
    .filter((section) => !section.startsWith("New features"))
    .join(" ")
    .replaceAll(/\s+/gu, " ");
}
