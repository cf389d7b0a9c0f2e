/// <reference lib="esnext.temporal" />
// Temporal values in the types of Protobuf, Thrift and Java.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import {
  array,
  createClient,
  createServer,
  date,
  i32,
  implicit,
  int,
  int64,
  message,
  optional,
  type Service,
  service,
  string,
  struct,
  temporal,
  timestamp,
  type Transport,
  unary,
} from "pipit";
import { dubbo, hessian } from "pipit/dubbo";
import { grpc, loadProto } from "pipit/grpc";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { parseProto, protobuf, protoJson } from "pipit/protobuf";
import { parseThrift, thrift } from "pipit/thrift";
import * as v from "valibot";
import * as z from "zod";

/** More calls than it takes to compile an encoder and a decoder. */
const manyCalls = 100;

async function echo(t: TestContext, contract: Service, transport: () => Transport | undefined, reply?: unknown) {
  const server = createServer({ onError() {} });
  t.after(() => server.close());
  server.handle(contract, { echo: (request: unknown) => reply ?? request } as never);
  const { port } = await server.listen({ host: "127.0.0.1", transport: transport() });
  const client = createClient({ target: `127.0.0.1:${port}`, transport: transport() });
  t.after(() => client.close());
  const call = (request: unknown): Promise<unknown> =>
    client.call(contract.methods["echo"] as never, request as never) as Promise<unknown>;
  return { call, url: `http://127.0.0.1:${port}` };
}

const leaseProto = parseProto(`syntax = "proto3";
  import "google/protobuf/duration.proto";
  import "google/protobuf/timestamp.proto";
  message Lease { google.protobuf.Timestamp at = 1; google.protobuf.Duration ttl = 2; }
  service Leases { rpc Echo (Lease) returns (Lease); }`);
const Leases = loadProto(leaseProto)["Leases"] as Service;
const Lease = Leases.methods["echo"]?.request as ReturnType<typeof message<{}>>;

const instants = [
  ["1969-12-31T23:59:58.000000001Z", -2n, 1],
  ["1969-12-31T23:59:59Z", -1n, 0],
  ["0001-01-01T00:00:00Z", -62_135_596_800n, 0],
  ["9999-12-31T23:59:59.999999999Z", 253_402_300_799n, 999_999_999],
] as const;
const durations = [
  ["PT90M", 5400n, 0],
  ["-PT0.25S", 0n, -250_000_000],
  ["-PT1H0.000000001S", -3600n, -1],
  ["PT87660000H", 315_576_000_000n, 0],
] as const;
const leases = instants.map(([at, ...atFields], i) => {
  const [ttl, seconds, nanos] = durations[i] as (typeof durations)[number];
  return {
    given: { at: Temporal.Instant.from(at), ttl: Temporal.Duration.from(ttl) },
    fields: { at: { seconds: atFields[0], nanos: atFields[1] }, ttl: { seconds, nanos } },
  };
});
const refused = [
  [{ ttl: Temporal.Duration.from("P1D") }, /ttl.*without years, months, weeks or days/],
  [{ ttl: Temporal.Duration.from("-P1M") }, /ttl.*without years, months, weeks or days/],
  [{ ttl: Temporal.Duration.from("-PT87660000H1S") }, /ttl.*10,000 years at most/],
  [{ ttl: Temporal.Now.instant() }, /ttl.*expected object/],
  [{ at: Temporal.Instant.from("0000-12-31T23:59:59.999999999Z") }, /at.*years 1 to 9999/],
  [{ at: Temporal.Instant.from("+010000-01-01T00:00Z") }, /at.*years 1 to 9999/],
  [{ at: Temporal.Duration.from("PT5S") }, /at.*expected a point in time/],
  [{ at: Temporal.PlainDate.from("2030-01-31") }, /at.*expected object/],
] as const;

const transports = {
  native: () => undefined,
  http: () => http(),
  grpc: () => grpc(),
  triple: () => dubbo(),
  dubbo: () => dubbo({ protocol: "dubbo" }),
};

for (const [protocol, transport] of Object.entries(transports)) {
  test(`a generated Timestamp and Duration take Temporal values, or refuse them [${protocol}]`, async (t) => {
    const { call } = await echo(t, Leases, transport);
    for (let i = 0; i < manyCalls / leases.length; i++) {
      for (const { given, fields } of leases)
        assert.deepEqual([await call(given), await call(fields)], [fields, fields]);
    }
    for (const [given, reason] of refused) await assert.rejects(call(given), reason);
    assert.deepEqual(await call({ at: new Date(-1) }), { at: { seconds: -1n, nanos: 999_000_000 } });
  });

  test(`a handler returns Temporal values for a generated Timestamp and Duration [${protocol}]`, async (t) => {
    for (const { given, fields } of leases) {
      assert.deepEqual(await (await echo(t, Leases, transport, given)).call({}), fields);
    }
  });
}

test("JSON and ProtoJSON convert Temporal values for a generated Timestamp and Duration", async (t) => {
  const { url } = await echo(t, Leases, http);
  const client = createFetchClient(Leases, { url }) as unknown as { echo(request: unknown): Promise<unknown> };
  const json = protoJson(Lease);
  for (const { given, fields } of leases) {
    assert.deepEqual([await client.echo(given), json.decode(json.encode(given as never))], [fields, fields]);
  }
  for (const [given, reason] of refused) {
    await assert.rejects(client.echo(given), reason);
    assert.throws(() => json.encode(given as never), reason);
  }
});

test("a generated Duration converts with each type of its seconds", () => {
  for (const [int64, seconds] of [
    ["number", 5400],
    ["string", "5400"],
  ] as const) {
    const { request } = (loadProto(leaseProto, { int64 })["Leases"] as Service).methods["echo"] ?? {};
    for (const codec of [request as typeof Lease, protobuf(request as typeof Lease)]) {
      const lease = { ttl: Temporal.Duration.from("PT90M") };
      assert.deepEqual(codec.decode(codec.encode(lease as never)), { ttl: { seconds, nanos: 0 } });
    }
  }
});

test("the types of a Timestamp and a Duration accept Temporal values, and only decoded values pass `is`", () => {
  const fields = { seconds: implicit(int64), nanos: implicit(i32) };
  const Duration = message(fields, { idl: [{}, "google.protobuf.Duration"] });
  const ttl = Temporal.Duration.from("PT90M");
  assert.deepEqual(Duration.decode(Duration.encode(ttl)), { seconds: 5400n, nanos: 0 });
  assert.equal(Duration.is(ttl), false);
  assert.deepEqual(timestamp.decode(timestamp.encode(new Temporal.Instant(1n))), { seconds: 0n, nanos: 1 });
  // @ts-expect-error -- a date is no point in time
  assert.throws(() => timestamp.encode(Temporal.PlainDate.from("2030-01-31")), /expected object/);
});

test("another message takes a Temporal.Duration only if it has a field for each of its units", () => {
  const Span = message({ hours: implicit(i32), minutes: implicit(i32) });
  assert.deepEqual(Span.decode(Span.encode(Temporal.Duration.from("PT1H30M"))), { hours: 1, minutes: 30 });
  assert.throws(() => Span.encode(Temporal.Duration.from("PT1H5S")), /no field for the seconds of a Temporal.Duration/);
});

test("a struct for a google.protobuf.Duration gets all of a Temporal.Duration", () => {
  const codec = protobuf(struct({ ttl: optional(struct({ seconds: int })) }), leaseProto, "Lease");
  assert.deepEqual(codec.decode(codec.encode({ ttl: Temporal.Duration.from("PT90M") })), { ttl: { seconds: 5400 } });
});

test("temporal() reads and writes the fields of a Timestamp and a Duration", () => {
  const Exact = struct({ at: optional(temporal(Temporal.Instant)), ttl: optional(temporal(Temporal.Duration)) });
  const [exact, plain] = [protobuf(Exact, leaseProto, "Lease"), protobuf(Lease)];
  for (const { given, fields } of leases) {
    assert.deepEqual(plain.decode(exact.encode(given)), fields);
    const { at, ttl } = exact.decode(plain.encode(fields as never));
    assert.deepEqual([at?.equals(given.at), ttl && Temporal.Duration.compare(ttl, given.ttl)], [true, 0]);
  }
  for (const [given] of refused) assert.throws(() => exact.encode(given as never), { name: "CodecError" });
  const ttlOf = (ttl: object): string => String(exact.decode(plain.encode({ ttl } as never)).ttl);
  assert.equal(ttlOf({ seconds: 2, nanos: -500_000_000 }), "PT1.5S");
  assert.throws(() => ttlOf({ seconds: 315_576_000_001 }), /10,000 years at most/);
  const late = { at: { seconds: 253_402_300_799, nanos: 2e9 } };
  assert.throws(() => exact.decode(plain.encode(late as never)), /years 1 to 9999/);
});

const times = {
  instant: Temporal.Instant.from("1969-12-31T23:59:58.123456789Z"),
  zoned: Temporal.ZonedDateTime.from("2030-01-31T12:00+01:00[Europe/Berlin]"),
  local: Temporal.PlainDateTime.from("2030-01-31T12:00"),
  day: Temporal.PlainDate.from("2030-01-31"),
  time: Temporal.PlainTime.from("12:30"),
  month: Temporal.PlainYearMonth.from("2030-01"),
  birthday: Temporal.PlainMonthDay.from("01-31"),
  length: Temporal.Duration.from("-P1M2DT1H30M0.25S"),
};

function fieldsOf<T>(fieldOf: (type: typeof Temporal.Instant) => T): Record<string, T> {
  return Object.fromEntries(Object.entries(times).map(([name, value]) => [name, fieldOf(value.constructor as never)]));
}

/** The state of a Temporal value is hidden, so this shows its class and its text. */
function show(value: unknown): string[] {
  return Object.values(value as object).map((one: Temporal.Instant) => `${one.constructor.name} ${one.toString()}`);
}

const schemas = {
  Zod: z.object(fieldsOf((type) => z.instanceof(type))),
  Valibot: v.object(fieldsOf((type) => v.instance(type))),
  struct: struct(fieldsOf((type) => temporal(type))),
};

/** A transport whose IDL declares each field of `times` as a string, except for `instant`. */
const idlTransports = {
  thrift(instantType = "string"): Transport {
    const fields = Object.keys(times).map((name, i) => `${i + 1}: ${i === 0 ? instantType : "string"} ${name}`);
    return thrift({ idl: parseThrift(`struct T { ${fields.join()} } service Clock { T echo(1: T request) }`) });
  },
  grpc(instantType = "string"): Transport {
    const fields = Object.keys(times).map((name, i) => `${i === 0 ? instantType : "string"} ${name} = ${i + 1};`);
    const text = `syntax = "proto3"; message T { ${fields.join(" ")} } service Clock { rpc Echo (T) returns (T); }`;
    return grpc({ proto: parseProto(text) });
  },
};

for (const [library, Times] of Object.entries(schemas)) {
  const Clock = service("Clock", { echo: unary(Times, Times) });

  for (const [protocol, transport] of Object.entries({
    ...idlTransports,
    dubbo: () => dubbo({ protocol: "dubbo" }),
    triple: () => dubbo(),
  })) {
    test(`each class arrives as itself in a string [${library}, ${protocol}]`, async (t) => {
      const { call } = await echo(t, Clock, transport);
      for (let i = 0; i < manyCalls; i++) assert.deepEqual(show(await call(times)), show(times));
      await assert.rejects(call({ ...times, day: times.local }), { code: "invalid_argument" });
    });
  }

  test(`a server does not start if its IDL has a number for a Temporal class [${library}]`, async (t) => {
    await assert.rejects(
      echo(t, Clock, () => idlTransports.thrift("i64")),
      /instant.*Temporal\.Instant.*i64/,
    );
    await assert.rejects(
      echo(t, Clock, () => idlTransports.grpc("int64")),
      /instant.*Temporal\.Instant.*int64/,
    );
  });
}

test("a Thrift default is parsed as the field's class", async (t) => {
  const idl = parseThrift(`struct T { 1: string day = "2030-01-31" } service Clock { T echo(1: T request) }`);
  const Day = struct({ day: temporal(Temporal.PlainDate) });
  const { call } = await echo(t, service("Clock", { echo: unary(Day, Day) }), () => thrift({ idl }));
  assert.deepEqual(show(await call({})), ["PlainDate 2030-01-31"]);
});

test("an optional Temporal value stays absent in a string without presence", () => {
  const proto = parseProto(`syntax = "proto3"; message T { string day = 1; }`);
  const codec = protobuf(struct({ day: optional(temporal(Temporal.PlainDate)) }), proto, "T");
  for (let i = 0; i < manyCalls; i++) assert.deepEqual(codec.decode(codec.encode({})), {});
  const required = protobuf(struct({ day: temporal(Temporal.PlainDate) }), proto, "T");
  assert.throws(() => required.decode(new Uint8Array()), /day.*Temporal\.PlainDate/);
});

test("a Temporal value is read from and written as the java.time class of the same meaning", () => {
  for (const [name, value, javaText] of [
    ["Instant", times.instant, "1969-12-31T23:59:58.123456789Z"],
    ["ZonedDateTime", times.zoned, "2030-01-31T12:00+01:00[Europe/Berlin]"],
    ["ZonedDateTime", times.zoned.withTimeZone("-05:00"), "2030-01-31T06:00-05:00"],
    ["LocalDateTime", times.local, "2030-01-31T12:00"],
    ["LocalDate", times.day, "2030-01-31"],
    ["LocalTime", times.time, "12:30"],
    ["YearMonth", times.month, "2030-01"],
    ["MonthDay", times.birthday, "--01-31"],
    ["Duration", Temporal.Duration.from("-PT1H30M0.25S"), "PT-1H-30M-0.25S"],
    ["Duration", new Temporal.Duration(), "PT0S"],
    ["Period", Temporal.Duration.from("-P1Y2D"), "P-1Y-2D"],
    ["Period", new Temporal.Duration(), "P0D"],
  ] as const) {
    const type = temporal(value.constructor as typeof Temporal.Instant);
    const Java = hessian(struct({ value: type }, { name: `java.time.${name}` }));
    const bytes = Java.encode({ value: value as never });
    assert.equal(hessian(string).decode(bytes), javaText);
    assert.deepEqual(show([Java.decode(bytes).value, hessian(type).decode(bytes)]), show([value, value]));
  }
  const prefixed = hessian(string).encode("2030-01-31T06:00+08:00[GMT+08:00]");
  assert.equal(hessian(temporal(Temporal.ZonedDateTime)).decode(prefixed).timeZoneId, "+08:00");
  const instants = hessian(array(temporal(Temporal.Instant))).decode(hessian(array(date)).encode([new Date(-1)]));
  assert.deepEqual(show(instants), ["Instant 1969-12-31T23:59:59.999Z"]);
});
