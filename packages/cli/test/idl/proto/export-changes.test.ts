// Edits of a Zod contract whose `.proto` is already deployed.
import assert from "node:assert/strict";
import { test } from "node:test";
import { array, enumeration, nullable, type Service, service, string, struct, unary, union } from "pipit";
import * as z from "zod";
import { protoFormat } from "../../../src/idl/proto/proto-format.ts";

const reader = (text?: string) => () => (text === undefined ? undefined : Buffer.from(text));
const contractOf = (x: z.ZodType): Service => service("a.A", { put: unary(z.object({ x }), z.object({})) });
const moduleOf = (contract: Service, named: object = {}) => {
  return { contracts: [contract], names: new Map(Object.entries(named).map(([name, one]) => [one as unknown, name])) };
};
const exported = (contract: Service, old?: string, named?: object) =>
  protoFormat.exportFile(moduleOf(contract, named), "a.proto", reader(old));
const mismatches = (contract: Service, text: string) =>
  protoFormat.mismatches(moduleOf(contract), "a.proto", reader(text));
/** Removes the presence of the field `name`, which a required field of a deployed file may lack. */
const withoutPresence = (text: string, name = "x"): string =>
  text.replace(new RegExp(`optional (\\w+ ${name} =)`), "$1");
const edited = (old: z.ZodType, now: z.ZodType) => exported(contractOf(now), exported(contractOf(old)).text);

test("a described or refined class has the field type of its original", () => {
  const originals: z.ZodType[] = [z.instanceof(Uint8Array), z.instanceof(File)];
  for (const original of originals)
    for (const copy of [original.describe("A photo"), original.refine(Boolean)]) {
      const { problems, text } = exported(contractOf(copy));
      assert.deepEqual([problems, mismatches(contractOf(copy), text)], [[], []]);
      assert.match(text, original.safeParse(new Uint8Array()).success ? /bytes x = 1/ : /PipitFile x = 1/);
    }
});

test("a field does not become optional if its zero value is valid, until the user writes optional", () => {
  const cases: readonly (readonly [z.ZodType, (old: z.ZodType) => z.ZodType])[] = [
    [z.boolean(), (old) => old.default(true)],
    [z.string(), (old) => old.default("0")],
    [z.string().regex(/^a*$/), (old) => old.optional()],
    [z.string().min(1).catch("a"), (old) => old.optional()],
    [z.int().min(0), (old) => old.nullable().default(null)],
    [z.int().transform((n) => n + 1), (old) => old.default(0)],
    [z.int64(), (old) => old.optional()],
    [z.instanceof(Uint8Array), (old) => old.optional()],
    [z.enum(["unspecified", "a"]), (old) => old.default("a")],
    [z.enum(["", "A"]), (old) => old.optional()],
  ];
  for (const [i, [old, edit]] of cases.entries()) {
    const [text, contract] = [withoutPresence(exported(contractOf(old)).text), contractOf(edit(old))];
    assert.match(exported(contract, text).problems.join(), /^PutRequest\.x cannot become optional.+write "optional"/);
    const byHand = text.replace(/\w+ x = 1/, "optional $&");
    assert.deepEqual([exported(contract, byHand).problems, mismatches(contract, byHand)], [[], []], `case ${i}`);
  }
  const stale = withoutPresence(exported(contractOf(z.boolean())).text);
  assert.match(mismatches(contractOf(z.boolean().default(true)), stale).join(), /absent value arrives as zero/);
});

test("a field becomes optional if its zero value is the default, or invalid", () => {
  const withDefaults = [
    z.boolean().default(false),
    z.string().trim().default(""),
    z.int().default(0),
    z.enum(["unspecified", "a"]).default("unspecified"),
  ];
  const withoutZero = [
    z.string().min(1),
    z.string().regex(/^a/).regex(/a*/),
    z.url(),
    z.iso.datetime(),
    z.number().positive(),
    z.int().negative(),
    z.bigint().min(1n),
    z.literal(true),
    z.enum(["a", "b"]),
  ].map((x) => x.optional());
  for (const [i, x] of [...withDefaults, ...withoutZero].entries()) {
    const old = withoutPresence(exported(contractOf(x.unwrap())).text);
    const { text, problems } = exported(contractOf(x), old);
    assert.deepEqual(
      [...problems, ...protoFormat.risks(moduleOf(contractOf(x)), "a.proto", reader(text), reader(old))],
      [],
      `case ${i}`,
    );
    assert.match(text, /optional \w+ x = 1/);
  }
});

test("a shared message gets presence only if no method loses a zero value, whichever method comes first", () => {
  for (const order of [(all: z.ZodType[]) => all, (all: z.ZodType[]) => all.toReversed()]) {
    const contract = (...requests: z.ZodType[]): Service => {
      const [a, b] = order(requests) as [z.ZodType, z.ZodType];
      return service("a.A", { a: unary(a, z.void()), b: unary(b, z.void()) });
    };
    const edit = (x: z.ZodType, now: z.ZodRawShape, added: z.ZodRawShape = {}) => {
      const Task = z.object({ x });
      const { text } = exported(contract(Task, Task), undefined, { Task });
      return exported(contract(Task.extend(added), z.object(now)), withoutPresence(text), { Task });
    };
    assert.match(edit(z.boolean(), { x: z.boolean().optional() }).problems.join(), /methods that still require/);
    assert.match(edit(z.string(), { x: z.string().min(1).optional() }).problems.join(), /cannot become optional/);
    const passing: readonly (readonly [ReturnType<typeof edit>, RegExp])[] = [
      [edit(z.email(), { x: z.email().optional() }), /optional string x/],
      [edit(z.boolean(), { x: z.boolean().default(false) }), /\n {2}bool x/],
      [edit(z.int(), { x: z.int(), y: z.int().optional() }, { y: z.int().default(0) }), /optional int64 y/],
    ];
    for (const [{ text, problems }, expected] of passing) {
      assert.deepEqual(problems, []);
      assert.match(text, expected);
    }
  }
});

test("a field keeps its marks and its wrapper", () => {
  const [text, list] = [z.string(), z.array(z.string())];
  const cases: readonly (readonly [z.ZodType, z.ZodType, RegExp])[] = [
    [text, text.nullable(), /null would not arrive/],
    [text.optional(), text.nullable(), /null would not arrive/],
    [text, text.nullish(), /lacks the wrapper/],
    [text.nullable(), text.optional(), /would arrive as null/],
    [text.nullish(), text.optional(), /has a wrapper/],
    [list, list.optional(), /lacks the wrapper/],
    [list.default([]), list.catch([]).optional(), /lacks the wrapper/],
    [text, text.or(z.int()), /needs a google.protobuf.Value/],
    [z.object({ a: text }).catch({ a: "" }), z.object({ a: text.nullable() }).catch({ a: "" }), /null would not/],
    [z.object({ userId: text }), z.object({ user_id: text }), /was exported as userId/],
  ];
  for (const [old, now, expected] of cases) {
    const { problems } = edited(old, now);
    assert.equal(problems.length, 1, problems.join("\n"));
    assert.match(problems.join(), expected);
    assert.match(mismatches(contractOf(now), exported(contractOf(old)).text).join(), expected);
  }
});

test("a hand-written message inside an exported one is only listed", () => {
  const { text } = exported(contractOf(z.object({ a: z.int() })));
  const taken = withoutPresence(text, "a").replace(/\/\/ Maintained by pipit export.\n(?=message PutRequestX)/, "");
  const { problems, notes } = exported(contractOf(z.object({ a: z.int().optional() })), taken);
  assert.deepEqual(problems, []);
  assert.match(notes.join(), /^Not verified: .+x\.a: an absent value arrives as zero/);
  assert.match(notes.join(), /x\.a: the field is optional, .* a Pipit server refuses to listen/);
});

test("the check fails if a hand-written message lacks a field of a union's member", () => {
  const text = exported(contractOf(z.object({ a: z.int() }))).text.replaceAll("// Maintained by pipit export.\n", "");
  const Either = z.union([z.object({ a: z.int() }), z.object({ b: z.int() })]);
  assert.match(mismatches(contractOf(Either), text).join(), /x\.b: .* has no field of this name/);
});

test("the check reports a request field whose absence now means null", () => {
  const breaks = (old: string, x: z.ZodType) => {
    const { text } = exported(contractOf(x));
    return protoFormat.breaks(moduleOf(contractOf(x)), "a.proto", reader(text), reader(old)).join();
  };
  const old = exported(contractOf(z.object({ a: z.int().optional() }))).text;
  assert.match(breaks(old, z.object({ a: z.int().nullable() })), /a.*: an absent value now means null/);
  assert.match(breaks(old, z.object({ a: z.int().optional(), b: z.int().nullable() })), /b.*: old clients omit it/);
  assert.equal(breaks(old, z.object({ a: z.int().optional(), b: z.int().nullish() })), "");
});

test("fields share the wrapper of a scalar, which never takes the name of the user's message", () => {
  const NullableString = z.object({ text: z.string() });
  const first = exported(contractOf(z.object({ own: NullableString })), undefined, { NullableString }).text;
  const x = z.object({ own: NullableString, a: z.string().nullish(), b: z.email().nullish() });
  const { text, problems } = exported(contractOf(x), first, { NullableString });
  assert.deepEqual(problems, []);
  assert.match(text, /NullableString own = 1;\s+NullableString2 a = 2;\s+NullableString2 b = 3;/);
});

test("the export lists the fields that become a Value", () => {
  assert.deepEqual(exported(contractOf(z.array(z.tuple([z.int()])))).notes, [
    "Not verified: a.A/put request.x[]: a tuple is sent as a google.protobuf.Value",
  ]);
});

test("enum values that protoc takes for the same name become a string, or else get a warning", () => {
  assert.match(exported(contractOf(z.enum(["iab11", "iab1_1"]))).text, /string x = 1/);
  assert.match(exported(contractOf(z.enum(["ab", "a_b"]))).text, /X_AB = 1;\s+\w+X_A_B = 2/);
  const expected = /protoc takes "iab11" and "iab1_1" for the same name/;
  const codec = struct({ x: enumeration(["iab11", "iab1_1"]) });
  const exports = [
    edited(z.enum(["a"]), z.enum(["a", "iab11", "iab1_1"])),
    exported(service("a.A", { put: unary(codec, codec) })),
  ];
  for (const { text, problems, notes } of exports) {
    assert.deepEqual(problems, []);
    assert.match(notes.join(), expected);
    assert.match(text, /X_IAB11 = \d;\s+\w+X_IAB1_1 = \d/);
  }
});

test("a typed field that becomes z.unknown() is listed, because null cannot arrive", () => {
  const { problems, notes } = edited(z.string().nullable().default(null), z.unknown().optional());
  assert.deepEqual(problems, []);
  assert.match(notes.join(), /^Not verified: a\.A\/put request\.x: the contract accepts any value/);
  assert.deepEqual(edited(z.unknown(), z.unknown().optional()).notes, []);
});

const sharing = (a: z.ZodType, b: z.ZodType) => service("a.A", { a: unary(a, z.void()), b: unary(b, z.void()) });
const sharingField = (a: z.ZodType, b: z.ZodType) => sharing(z.object({ y: a }), z.object({ y: b }));

function sharedEmptyMessage(): string {
  const Task = z.object({});
  return exported(sharing(Task, Task), undefined, { Task }).text;
}

test("a new field of a shared message breaks old clients if any of its methods requires it", () => {
  const old = sharedEmptyMessage();
  const cases = [
    [z.boolean(), z.boolean().optional(), true],
    [z.boolean().optional(), z.boolean(), true],
    [z.string(), z.string().default(""), true],
    [z.boolean().default(false), z.boolean().optional(), false],
  ] as const;
  for (const [a, b, isBreaking] of cases) {
    const contract = sharingField(a, b);
    const { text, problems, notes } = exported(contract, old);
    assert.deepEqual(problems, []);
    assert.match(text, /optional \w+ y/);
    assert.equal(/so their calls fail/.test(notes.join()), isBreaking);
    assert.equal(
      protoFormat.breaks(moduleOf(contract), "a.proto", reader(text), reader(old)).length,
      Number(isBreaking),
    );
    assert.equal(exported(contract, text).text, text);
  }
});

test("a required field gets presence when it is new, and never later", () => {
  const { text } = exported(contractOf(z.number()));
  assert.match(text, /optional double x = 1/);
  assert.deepEqual(edited(z.number(), z.number().optional()), { text, notes: [], problems: [] });
  const deployed = withoutPresence(text);
  assert.equal(exported(contractOf(z.number()), deployed).text, deployed);
});

test("the check reports each new field that a request's validator requires", () => {
  const breaks = (old: Service, now: Service): string => {
    const before = exported(old).text;
    const after = exported(now, before).text;
    return protoFormat.breaks(moduleOf(now), "a.proto", reader(after), reader(before)).join();
  };
  const [old, list] = [contractOf(z.object({})), contractOf(z.array(z.object({})))];
  for (const b of [z.number(), z.date(), z.enum(["a"])]) {
    assert.match(breaks(old, contractOf(z.object({ b }))), /^a\.PutRequestX\.b = 1: is new, and old clients do not/);
    assert.match(breaks(list, contractOf(z.array(z.object({ b })))), /\.b = 1: is new/);
    assert.equal(breaks(replying(z.object({})), replying(z.object({ b }))), "");
  }
  for (const b of [z.number().default(1), z.number().catch(1), z.object({ c: z.number() }).optional()]) {
    assert.equal(breaks(old, contractOf(z.object({ b }))), "");
  }
});

test("a preprocessor around an exported field or request passes the check as unverified, but stops the export", () => {
  const { text } = exported(contractOf(z.string()));
  const request = z.preprocess((value) => value, z.object({ x: z.string() }));
  for (const contract of [
    contractOf(z.preprocess(String, z.string())),
    service("a.A", { put: unary(request, z.object({})) }),
  ]) {
    assert.deepEqual(mismatches(contract, text), []);
    assert.match(protoFormat.unverified(moduleOf(contract), "a.proto", reader(text)).join(), /^a\.A\/put request/);
    assert.match(exported(contract, text).problems.join(), /^a\.A\/put request.*To change/);
  }
});

const replying = (x: z.ZodType): Service => service("a.A", { get: unary(z.object({}), z.object({ x })) });
const failing = (x: z.ZodType): Service =>
  service("a.A", { get: unary(z.object({}), z.object({}), { errors: { refused: z.object({ x }) } }) });

test("a catch does not hide a value that the .proto cannot carry", () => {
  const [old, now] = [z.enum(["open", "unknown"]), z.enum(["open", "unknown", "inReview"])];
  const cases: readonly (readonly [z.ZodType, z.ZodType, RegExp])[] = [
    [old.catch("unknown"), now.catch("unknown"), /never gives "inReview"/],
    [old.nullish().catch(null), now.nullish().catch(null), /never gives "inReview"/],
    [z.array(old.catch("unknown")), z.array(now.catch("unknown")), /never gives "inReview"/],
    [z.string(), z.number().catch(0), /the contract has number, the .proto gives string/],
    [z.string(), z.object({}).catch({}), /the contract has object, the .proto gives string/],
  ];
  for (const contract of [contractOf, replying, failing]) {
    for (const [before, after, expected] of cases) {
      const { text, problems } = exported(contract(after), exported(contract(before)).text);
      assert.match(problems.join(), expected);
      // Release 1.4 wrote this text.
      assert.match(mismatches(contract(after), text).join(), expected);
    }
  }
});

test("a caught enum takes new values that the .proto can carry", () => {
  const caught = (...values: string[]) => replying(z.enum(["unknown", ...values]).catch("unknown"));
  assert.deepEqual(exported(caught("open", "in_review"), exported(caught("open")).text).problems, []);
  assert.deepEqual(exported(caught("onHold", "inReview"), exported(caught("onHold")).text).problems, []);
});

test("a coercion with a catch, and a catch in a hand-written message, are only listed", () => {
  const number = z.coerce.number();
  const coercions = [number.catch(0), number.optional().catch(0), number.or(z.literal(1)).catch(0)];
  for (const contract of [contractOf, replying]) {
    const { text } = exported(contract(z.string().optional()));
    const handWritten = text.replaceAll("// Maintained by pipit export.\n", "");
    for (const [x, file] of [
      ...coercions.map((x) => [x, text] as const),
      [z.number().catch(0), handWritten] as const,
    ]) {
      const { problems, notes } = exported(contract(x), file);
      assert.deepEqual([problems, mismatches(contract(x), file)], [[], []]);
      assert.match(notes.join(), /^Not verified: .+x: a coercion or catch/);
    }
  }
});

test("a list of nullable unions can be exported again", () => {
  const list = array(nullable(union({ card: string, cash: string })));
  const contract = service("a.A", { put: unary(struct({ list }), struct({})) });
  const { text } = exported(contract);
  assert.deepEqual(exported(contract, text), { text, notes: [], problems: [] });
});
