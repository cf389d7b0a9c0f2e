import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/**
 * The sections "What you must do" that were written after a release, as one line of text. They are in the changesets,
 * until `npm run release:version` moves them to the changelog.
 *
 * @param release such as `1.10`
 */
export function upgradeStepsAfter(release: string, repository: string): string {
  const read = (path: string): string => readFileSync(join(repository, path), "utf8");
  const changesets = readdirSync(join(repository, ".changeset")).filter((name) => name.endsWith(".md"));
  const changelog = read("packages/pipit/CHANGELOG.md");
  const releasedAt = changelog.indexOf(`\n## ${release}.0\n`);
  if (releasedAt === -1) throw new Error(`The changelog has no section for ${release}.0`);
  return [...changesets.map((name) => read(`.changeset/${name}`)), changelog.slice(0, releasedAt)]
    .flatMap((text) => text.split(/^(?=#{2,3} )/mu))
    .filter((section) => section.startsWith("### What you must do"))
    .join(" ")
    .replaceAll(/\s+/gu, " ");
}
