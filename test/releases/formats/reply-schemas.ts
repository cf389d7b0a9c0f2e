import type { Format } from "../fixtures.ts";
import type { RowsCommand, RowsResult } from "../programs/reply-rows.ts";

const writtenContracts = ["original", "renamed", "with a required field"] as const;

type Name = `${"small" | "large"}, ${(typeof writtenContracts)[number]}`;

/** The rows of a reply and a declared error, by the size of their schema and the version of their contract. */
export const replySchemas: Format<Record<Name, RowsResult["rows"]>> = {
  name: "reply-schemas",
  since: "1.7",
  async write(releases, release) {
    const program = await releases.start(release, "reply-rows");
    const data = {} as Record<Name, RowsResult["rows"]>;
    for (const size of ["small", "large"] as const) {
      for (const contract of writtenContracts) {
        const command: RowsCommand = { contract, isLarge: size === "large", rows: {} };
        data[`${size}, ${contract}`] = ((await program.request(command)) as RowsResult).rows;
      }
    }
    return data;
  },
};
