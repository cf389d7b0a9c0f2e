/** Random histories of a message: up to three edits, which are deployed together or one after the other. */
import { type Draws, drawsOf } from "./draws.ts";
import { type Library, type Type, typesIn } from "./model.ts";
import { choiceNames, fieldNames, presences, RandomTypes, text } from "./random-types.ts";
import { type Part, sourceOf } from "./source-code.ts";

export interface History {
  readonly seed: number;
  readonly library: Library;
  readonly part: Part;
  /** The names of the edits. */
  readonly edits: readonly string[];
  /** The versions that no client uses any more. Only the exported files remember them. */
  readonly retired: readonly Type[];
  /** The client's version. */
  readonly old: Type;
  /** The versions that were exported between `old` and `now`. */
  readonly skipped: readonly Type[];
  /** The server's version. */
  readonly now: Type;
}

/** A place that can hold any type: the message itself, a field, or the inside of a wrapper. */
interface Slot {
  of: Type;
}

interface Edit {
  readonly name: string;
  readonly weight: number;
  /** Changes a random part of the message, if it has one of the right kind. */
  readonly apply: (message: Slot, random: RandomTypes) => void;
}

function edit<T>(
  name: string,
  weight: number,
  find: (message: Slot) => T[],
  change: (target: T, random: RandomTypes) => unknown,
): Edit {
  function apply(message: Slot, random: RandomTypes): void {
    const targets = find(message);
    if (targets.length > 0) change(random.draws.pick(targets), random);
  }
  return { name, weight, apply };
}

const structs = ({ of }: Slot) => typesIn(of).filter((type) => type.kind === "struct");
const enums = ({ of }: Slot) => typesIn(of).filter((type) => type.kind === "enum");
const unions = ({ of }: Slot) => typesIn(of).filter((type) => type.kind === "union");
const fields = (message: Slot) => structs(message).flatMap(({ members }) => members);
const choices = (message: Slot) => [...enums(message), ...unions(message)];
const slots = (message: Slot): Slot[] => [
  message,
  ...fields(message),
  ...typesIn(message.of).filter((type) => type.kind === "wrapper"),
];

function insert<T>(members: T[], member: T, draws: Draws): void {
  members.splice(draws.below(members.length + 1), 0, member);
}

function removeMember({ members }: { readonly members: unknown[] }, { draws }: RandomTypes): void {
  if (members.length > 1) members.splice(draws.below(members.length), 1);
}

const allEdits: readonly Edit[] = [
  edit("add a field", 4, structs, ({ members }, random) => insert(members, random.field(1, members), random.draws)),
  edit("remove a field", 3, structs, removeMember),
  edit("reorder fields", 1, structs, ({ members }) => members.reverse()),
  edit("rename a field", 4, structs, ({ members }, random) => {
    const [field, { name }] = [random.draws.pick(members), random.member(fieldNames, members)];
    field.aliases = random.draws.chance(70) ? [field.name, ...field.aliases] : [];
    field.name = name;
  }),
  // This edit has a high weight because it can only follow a rename.
  edit(
    "delete aliases",
    40,
    (message) => fields(message).filter(({ aliases }) => aliases.length > 0),
    (field) => (field.aliases = []),
  ),
  edit(
    "change strictness",
    1,
    structs,
    (type, { draws }) => (type.mode = draws.pick(["object", "strictObject", "looseObject"])),
  ),
  edit("change presence", 9, fields, (field, { draws }) => (field.presence = draws.pick(presences))),
  edit("change a default", 2, fields, (field) => field.defaultIndex++),
  edit("change to a similar type", 10, slots, (slot, random) => {
    const { of } = slot;
    if (of.kind === "leaf") slot.of = random.leaf(of);
    else if (of.kind === "enum") slot.of = text;
    else if (of.kind === "wrapper") slot.of = random.wrapper(of.of);
    else if (of.kind === "union") slot.of = random.draws.pick(of.members).of;
  }),
  edit("change to any type", 1, slots, (slot, random) => (slot.of = random.type(1))),
  edit("wrap", 1, slots, (slot, random) => (slot.of = random.wrapper(slot.of))),
  edit("unwrap", 1, slots, (slot) => (slot.of = slot.of.kind === "wrapper" ? slot.of.of : slot.of)),
  edit("add an enum value", 3, enums, ({ members }, random) =>
    insert(members, random.member(choiceNames, members), random.draws),
  ),
  edit("add a case", 6, unions, ({ members }, random) => insert(members, random.case(members), random.draws)),
  edit("remove a value or case", 3, choices, removeMember),
  edit("reorder values or cases", 2, choices, ({ members }) => members.reverse()),
  edit("rename a value or case", 3, choices, ({ members }, random) => {
    random.draws.pick(members).name = random.member(choiceNames, members).name;
  }),
  edit("change a fallback", 2, choices, (type, { draws, library }) => {
    if (type.kind === "enum") type.fallbackId = draws.pick([undefined, ...type.members])?.id;
    else type.hasFallback = library === "codec" && !type.hasFallback;
  }),
];
const weightedEdits = allEdits.flatMap((each) => Array.from({ length: each.weight }, () => each));

/** Some edit applies to every type, so this bound is never reached in practice. */
const maxAttempts = 1000;

export function historyOf(seed: number): History {
  const draws = drawsOf(seed);
  const library = draws.pick<Library>(["codec", "codec", "zod", "zod", "checked"]);
  const part = draws.pick<Part>(["request", "request", "request", "reply", "reply", "error", "item"]);
  const random = new RandomTypes(draws, library);
  const editCount = draws.pick([1, 1, 1, 2, 2, 3]);
  const [earlier, edits]: [Type[], string[]] = [[], []];
  let now = draws.chance(90) ? random.struct(draws.below(3)) : random.type(2);
  for (let i = 0; i < maxAttempts && edits.length < editCount; i++) {
    const [{ name, apply }, message] = [draws.pick(weightedEdits), { of: structuredClone(now) }];
    apply(message, random);
    if (sourceOf(message.of, library) === sourceOf(now, library)) continue;
    earlier.push(now);
    edits.push(name);
    now = message.of;
  }
  const retired = earlier.splice(0, draws.below(earlier.length));
  const [old = now, ...skipped] = earlier;
  return { seed, library, part, edits, retired, old, skipped: draws.chance(50) ? skipped : [], now };
}
