// Lets releases write the stored formats, and adds their data to the folder `stored`. Data that is there stays as it is.
//
//   node --conditions=pipit-source --import tsx test/releases/record.ts RELEASE… [--format NAME]…
import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import { type Format, isRecorded, record, writersOf } from "./fixtures.ts";
import * as apps from "./formats/app-files.ts";
import * as codec from "./formats/codec.ts";
import * as exported from "./formats/exported-files.ts";
import { gatewayKeys } from "./formats/gateway-keys.ts";
import { generatedModules } from "./formats/generated-modules.ts";
import { jsonMapping } from "./formats/json-mapping.ts";
import { registryEntries } from "./formats/registry-entries.ts";
import { replySchemas } from "./formats/reply-schemas.ts";
import * as replies from "./formats/reply-tables.ts";
import { thriftHiddenStructs, thriftUuids } from "./formats/thrift-values.ts";
import { installReleases } from "./install.ts";
import { Releases } from "./releases.ts";
import { Servers } from "./servers.ts";
import { earlierReleases } from "./sources.ts";

const formats: readonly Format[] = [
  ...apps.formats,
  ...codec.formats,
  ...exported.formats,
  ...replies.formats,
  gatewayKeys,
  generatedModules,
  jsonMapping,
  registryEntries,
  replySchemas,
  thriftHiddenStructs,
  thriftUuids,
];

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { format: { type: "string", multiple: true } },
});
const wanted = earlierReleases.filter((release) => positionals.includes(release));
assert.ok(wanted.length > 0 && wanted.length === positionals.length, "Name releases that sources.ts lists");
const names = values.format ?? formats.map(({ name }) => name);
const chosen = formats.filter(({ name }) => names.includes(name));
assert.equal(chosen.length, names.length, `The formats are ${formats.map(({ name }) => name).join(", ")}`);

Object.assign(process.env, await installReleases(wanted));
await using servers = new Servers();
for (const release of wanted) {
  await using releases = new Releases([release]);
  for (const format of chosen) {
    if (!writersOf(format).includes(release) || isRecorded(format, release)) continue;
    record(format, release, await format.write(releases, release, servers));
    console.log(`${release} wrote ${format.name}`);
  }
}
