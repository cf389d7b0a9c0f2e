import assert from "node:assert/strict";
import { test } from "node:test";
import { sampleSize } from "../../../tooling/sample.ts";
import { below, pick, type Random, seededRandom } from "../fuzz/support/random.ts";
import * as c from "../src/index.ts";

type Row = Record<string, unknown>;
type Stored = c.VersionedCodec<Row>;

/** One way to store a number from 0 to 2. */
interface Form {
  readonly codec: c.AnyCodec;
  readonly values: readonly unknown[];
}

const forms: readonly Form[] = [
  { codec: c.u8, values: [0, 1, 2] },
  { codec: c.string, values: ["none", "one", "two"] },
  { codec: c.enumeration(["free", "pro", "team"]), values: ["free", "pro", "team"] },
  // Renamed enum values, one of which takes over another's name.
  { codec: c.enumeration(["basic", "free", "paid"]), values: ["basic", "free", "paid"] },
];

/** Few names, so that most histories reuse some. */
const names = ["a", "b", "c", "d", "e"];

/** A field of the model. Its `id` stays the same through all edits, and the codec never sees it. */
interface Field {
  readonly id: number;
  readonly name: string;
  readonly form: Form;
  /** The field from which this one was split, and whose value it starts with. */
  readonly source?: number | undefined;
}

type Version = readonly Field[];

/** What a record means: the number in each field, by the field's id. */
type Meaning = ReadonlyMap<number, number>;

/** Adds, splits, removes, renames, retypes or moves a field, or exchanges the names of two. */
function edited(random: Random, fields: Version, id: number): Version {
  const [field, second] = [pick(random, fields), pick(random, fields)];
  const others = fields.filter((one) => one !== field);
  const form = pick(random, forms);
  const changed = (to: Partial<Field>): Version => fields.map((one) => (one === field ? { ...one, ...to } : one));
  const exchanged = changed({ name: second.name }).map((one) => (one === second ? { ...one, name: field.name } : one));
  const edits = [changed({ form }), exchanged, [...others, field], ...(others.length > 0 ? [others] : [])];
  const free = names.filter((name) => fields.every((one) => one.name !== name));
  if (free.length === 0) return pick(random, edits);
  const added = { id, name: pick(random, free), form };
  const split = { ...added, source: field.id };
  return pick(random, [...edits, changed({ name: added.name }), [...fields, added], [...fields, split]]);
}

function storedAs(version: Version): Stored {
  return c.versioned(c.struct(Object.fromEntries(version.map(({ name, form }) => [name, form.codec])))) as Stored;
}

/** Equal for two versions exactly if they have the same names and types in the same order. */
function layoutOf(version: Version): string {
  return version.map(({ name, form }) => `${name}:${forms.indexOf(form)}`).join();
}

/** The function that a user would write. It spreads the old record, so stale properties reach the codec too. */
function conversion(from: Version, to: Version): (row: Row) => Row {
  return (row) => {
    const entries = to.map(({ id, name, form, source }) => {
      const old = from.find((one) => one.id === id) ?? from.find((one) => one.id === source);
      return [name, form.values[old === undefined ? 0 : old.form.values.indexOf(row[old.name])]] as const;
    });
    return { ...row, ...Object.fromEntries(entries) };
  };
}

/** The oracle: follows a record's meaning from one version to another, without names, types or bytes. */
function meaningAt(history: readonly Version[], written: number, read: number, meaning: Meaning): Meaning {
  if (written === read) return meaning;
  const next = written + Math.sign(read - written);
  const entries = (history[next] as Version).map(
    ({ id, source = id }) => [id, meaning.get(id) ?? meaning.get(source) ?? 0] as const,
  );
  return meaningAt(history, next, read, new Map(entries));
}

function rowOf(version: Version, meaning: Meaning): Row {
  return Object.fromEntries(version.map(({ id, name, form }) => [name, form.values[meaning.get(id) as number]]));
}

/** A deployed program, and the index of the version that it writes. */
interface Release {
  readonly codec: Stored;
  readonly writes: number;
}

test("each read gives the right value, in histories with reused names, rolling deployments and rollbacks", () => {
  const seen = { refusals: 0, reusedNames: 0, rollbacks: 0, oldRecords: 0, newerRecords: 0 };
  for (let seed = 1; seed <= sampleSize(40); seed++) {
    const random = seededRandom(seed);
    const history: Version[] = [names.slice(0, 2).map((name, id) => ({ id, name, form: pick(random, forms) }))];
    const table = new Map<number, { bytes: Uint8Array; written: number; meaning: Meaning }>();
    const owners = new Map<string, number>();

    /** The releases run side by side on one table. Each reads all records, saves one again, and writes a new one. */
    const run = (...releases: Release[]): void => {
      for (const { codec, writes } of [...releases, ...releases]) {
        const version = history[writes] as Version;
        const savedAgain = below(random, 12);
        for (const [key, { bytes, written, meaning: stored }] of table) {
          const meaning = meaningAt(history, written, writes, stored);
          const row = codec.decode(bytes);
          assert.deepEqual(row, rowOf(version, meaning), `seed ${seed}: version ${writes} reads ${written}`);
          if (written !== writes) seen[written < writes ? "oldRecords" : "newerRecords"]++;
          if (key === savedAgain) table.set(key, { bytes: codec.encode(row), written: writes, meaning });
        }
        const meaning = new Map(version.map(({ id }) => [id, below(random, 3)]));
        const bytes = codec.encode(rowOf(version, meaning));
        // The keys from 12 on are never replaced, so that a record of each version remains.
        for (const key of [below(random, 12), 12 + writes]) table.set(key, { bytes, written: writes, meaning });
      }
    };

    let live: Release = { codec: storedAs(history[0] as Version), writes: 0 };
    for (let id = 2; id < 12; id++) {
      const before = history.at(-1) as Version;
      const after = edited(random, before, id);
      const { codec, writes } = live;
      const prepare = (): Stored => c.migrated(codec, storedAs(after), conversion(after, before));
      const advance = (): Stored => c.migrated(storedAs(after), codec, conversion(before, after));
      if (history.some((version) => layoutOf(version) === layoutOf(after))) {
        for (const connect of [prepare, advance]) assert.throws(connect, { code: "incompatible" }, `seed ${seed}`);
        seen.refusals++;
        continue;
      }
      history.push(after);
      for (const field of after) {
        if ((owners.get(field.name) ?? field.id) !== field.id) seen.reusedNames++;
        owners.set(field.name, field.id);
      }
      const first = { codec: prepare(), writes };
      const second = { codec: advance(), writes: writes + 1 };
      run(live, first);
      run(first, second);
      if (below(random, 3) === 0) {
        seen.rollbacks++;
        run(first);
        run(second, first);
      }
      live = second;
    }
  }
  for (const [name, count] of Object.entries(seen)) assert.ok(count >= sampleSize(20), `only ${count} ${name}`);
});
