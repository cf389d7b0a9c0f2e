// A contract for which `pipit export` of 1.4 writes each kind of `Pipit:` mark.
import { service, unary } from "pipit";
import * as z from "zod";

export const Patch = z.object({
  user_id: z.string(),
  URL: z.string().optional(),
  parent: z.int().nullable(),
  title: z.string().nullish(),
  tags: z.array(z.string()).optional(),
  scores: z.record(z.string(), z.int()).nullable(),
  grid: z.array(z.array(z.int())),
  owner: z.object({ name: z.string() }).nullish(),
  payment: z.discriminatedUnion("kind", [
    z.object({ kind: z.literal("card"), last4: z.string() }),
    z.object({ kind: z.literal("cash"), change: z.int() }),
  ]),
});

const Titles = z.array(z.string()).nullable();

export const Notes = service("earlier.Notes", {
  /** Replies with the request as the handler got it, in JSON. */
  describe: unary(Patch, z.string()),
  /** Replies with the value of this JSON. */
  parse: unary(z.string(), Patch),
  titles: unary(Titles, Titles),
  reset: unary(z.void(), z.void()),
});

/** Fields that are absent, null, empty and filled. Without the marks, Protobuf confuses the first three. */
export const patches: readonly z.infer<typeof Patch>[] = [
  { user_id: "", parent: null, scores: null, grid: [], payment: { kind: "cash", change: 0 } },
  { user_id: "", parent: null, title: null, scores: null, grid: [], owner: null, payment: { kind: "cash", change: 1 } },
  {
    user_id: "",
    URL: "",
    parent: 0,
    title: "",
    tags: [],
    scores: {},
    grid: [[]],
    owner: { name: "" },
    payment: { kind: "card", last4: "" },
  },
  {
    user_id: "u1",
    URL: "/a",
    parent: 7,
    title: "Tee 🐦",
    tags: ["", "green"],
    scores: { a: 0 },
    grid: [[1, 2], [], [0]],
    owner: { name: "Åda" },
    payment: { kind: "card", last4: "4242" },
  },
];
