import { readFileSync } from "node:fs";
import {
  any,
  array,
  bool,
  bytes,
  date,
  enumeration,
  f32,
  f64,
  i16,
  i32,
  i64,
  i8,
  map,
  nullable,
  record,
  set,
  string,
  struct,
  typedArray,
  uuid,
} from "@pipit/codec";
import { hessian } from "@pipit/dubbo";

const Choice = enumeration(["OPEN", "PAID"], { name: "org.acme.Values$Choice" });
const Child = struct({ name: string, choices: array(Choice) }, { name: "org.acme.Values$Child" });
const child = { name: "child", choices: ["OPEN", "OPEN"] };

/** A class of Java whose values are one text. */
const text = (name: string) => struct({ value: string }, { name });
const moment = (name: string) => struct({ value: date }, { name });
const Times = struct(
  {
    created: text("java.time.LocalDateTime"),
    updated: moment("java.time.Instant"),
    stored: date,
    other: moment("java.sql.Date"),
  },
  { name: "org.acme.Values$Times" },
);
const Thrown = struct({
  detailMessage: string,
  cause: nullable(struct({ detailMessage: string, cause: nullable(any) })),
  suppressedExceptions: array(struct({ detailMessage: string })),
});

/** A value that `peers/java/org/acme/Values.java` has under the same name. */
export interface JavaValue {
  readonly name: string;
  readonly codec: ReturnType<typeof hessian>;
  readonly value: unknown;
  /** Whether Java makes an equal value of what Pipit writes. The others are there to be read only. */
  readonly isWritten: boolean;
}

const values: JavaValue[] = [];

function both(name: string, codec: Parameters<typeof hessian>[0], value: unknown): void {
  values.push({ name, codec: hessian(codec), value, isWritten: true });
}

function read(name: string, codec: Parameters<typeof hessian>[0], value: unknown): void {
  values.push({ name, codec: hessian(codec), value, isWritten: false });
}

both("byte", i8, -5);
both("short", i16, 300);
both("char", string, "é");
both("int", i32, -(2 ** 31));
both("long", i64, 2n ** 63n - 1n);
both("float", f32, Math.fround(1.1));
both("double", f64, 0.1 + 0.2);
both("String", string, "hé😀");
both("String of two pieces", string, "a😀".repeat(40_000));
both("byte[]", bytes, new Uint8Array(20_000));
both("char[]", string, "hé😀");
both("boolean[]", array(bool), [true, false]);
both("short[]", typedArray(Int16Array), Int16Array.of(1, -300));
both("long[]", array(i64), [1n, -(2n ** 63n)]);
both("float[]", typedArray(Float32Array), Float32Array.of(1.5, -2));
both("String[]", array(nullable(string)), ["a", null]);
both("int[][]", array(array(i32)), [[1], [], [2, 3]]);
both("Choice[]", array(Choice), ["OPEN", "PAID"]);

both("Date", date, new Date(1_700_000_000_123));
both("Timestamp", moment("java.sql.Timestamp"), { value: new Date(1234) });
read("Timestamp", date, new Date(1234));
read("Date", moment("java.sql.Timestamp"), { value: new Date(1_700_000_000_123) });
read("Calendar", date, new Date(1234));
for (const [name, value] of [
  ["LocalDate", "2024-02-29"],
  ["LocalTime", "01:02"],
  ["LocalDateTime", "+12024-02-29T01:02:03.000004"],
  ["Instant", "1969-12-31T23:59:55.000000006Z"],
  ["OffsetDateTime", "2024-02-29T01:02:03-02:30"],
  ["ZonedDateTime", "2024-02-29T01:02:03.000000004+01:00[Europe/Berlin]"],
  ["OffsetTime", "01:02:03Z"],
  ["Duration", "PT-1M-30.5S"],
  ["Period", "P1Y-2M3D"],
  ["Year", "2024"],
  ["YearMonth", "2024-02"],
  ["MonthDay", "--02-29"],
  ["ZoneId", "Europe/Berlin"],
] as const) {
  both(name, text(`java.time.${name}`), { value });
  read(name, string, value);
}
read("Instant", date, new Date(-5000));
read("OffsetDateTime", date, new Date("2024-02-29T03:32:03Z"));
read("ZonedDateTime", date, new Date("2024-02-29T00:02:03Z"));

both("BigDecimal", text("java.math.BigDecimal"), { value: "12.30" });
read("BigDecimal", string, "12.30");
both("BigInteger", text("java.math.BigInteger"), { value: "-123456789012345678901234567890" });
both("BigInteger 0", text("java.math.BigInteger"), { value: "0" });
read("BigInteger", string, "-123456789012345678901234567890");
read("AtomicLong", i32, 5);
read("AtomicBoolean", bool, true);
both("UUID", uuid, "00000000-0000-0001-0000-000000000002");
both("Locale", text("java.util.Locale"), { value: "zh_TW" });
read("Currency", string, "EUR");
read("Class", string, "java.lang.String");
both("enum", Choice, "PAID");
both("EnumSet", set(Choice), new Set(["OPEN", "PAID"]));
both("EnumMap", map(Choice, i32), new Map([["PAID", 1]]));
read("EnumMap", record(i32), { PAID: 1 });

both("ArrayList", array(i32), [1, 1, 1, 1, 1, 1, 1, 1]);
for (const name of ["LinkedList", "Arrays.asList", "unmodifiableList"]) both(name, array(i32), [1, 2]);
both("subList", array(i32), [2]);
both("emptyList", array(i32), []);
both("list of sets", array(set(i32)), [new Set([1, 2]), new Set()]);
both("keys of a ConcurrentHashMap", set(string), new Set(["a"]));
for (const name of ["HashMap", "ConcurrentHashMap"]) both(name, record(i32), { a: 1 });
both("emptyMap", record(i32), {});
both(
  "map by objects",
  map(nullable(Child), nullable(i64)),
  new Map([
    [child, 5n],
    [null, null],
  ]),
);

both("object", Child, child);
read("object of an inner class", any, { inner: { number: 7 } });
read("object of a generic class", struct({ first: Child, all: map(Child, Child) }), {
  first: child,
  all: new Map([[child, child]]),
});
both("object with times", Times, {
  created: { value: "2024-02-29T01:02:03.004" },
  updated: { value: new Date(5006) },
  stored: new Date(1234),
  other: { value: new Date(1234) },
});
const plainChild = { name: "child", choices: [{ name: "OPEN" }, { name: "OPEN" }] };
read("references", any, [plainChild, plainChild, [1, 2], [1, 2], { name: "OPEN" }, "1.0", "1.0", [1, 2]]);
read("exception", Thrown, {
  detailMessage: "bad",
  cause: { detailMessage: "worse", cause: null },
  suppressedExceptions: [{ detailMessage: "small" }],
});

/** What Java sends and takes, with what it is in TypeScript. */
export const javaValues: readonly JavaValue[] = values;

/**
 * These values by name, in hex, as hessian-lite 4.0.5 writes them on Java 25: the Hessian2 of Dubbo 3.3. A few that are long are left out.
 * A `BigInteger` includes private fields, whose names depend on the version of Java.
 */
export function javaBytes(): ReadonlyMap<string, string> {
  const lines = readFileSync(new URL("java-values.txt", import.meta.url), "utf8")
    .trim()
    .split("\n");
  return new Map(lines.map((line) => line.split("\t") as [string, string]));
}
