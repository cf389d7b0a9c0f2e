// The backend's API. Only the Next.js server calls it, over Pipit's native protocol.
import {
  array,
  bool,
  bytes,
  date,
  type Infer,
  nullable,
  optional,
  serverStream,
  service,
  string,
  struct,
  u32,
  unary,
} from "pipit";

const details = { species: string, place: string, count: u32, observer: string };
const Photo = struct({ type: string, data: bytes });

export const Sighting = struct({ ...details, id: u32, seenAt: date, hasPhoto: bool });
export type Sighting = Infer<typeof Sighting>;
export type Photo = Infer<typeof Photo>;

/** Sightings, newest first. `next` is the cursor of the following page, or null on the last page. */
export const Page = struct({ sightings: array(Sighting), next: nullable(u32) });

export const Sightings = service("birds.Sightings", {
  list: unary(struct({ before: optional(u32), limit: u32 }), Page, { idempotency: "safe" }),
  add: unary(struct({ ...details, photo: optional(Photo) }), Sighting, { idempotency: "once" }),
  getPhoto: unary(u32, nullable(Photo), { idempotency: "safe" }),
  watch: serverStream(struct({ after: u32 }), Sighting, { subscription: true }),
  /** Returns the ids of the sightings that a user has starred. */
  getStars: unary(string, array(u32), { idempotency: "safe" }),
  setStar: unary(struct({ user: string, id: u32, isStarred: bool }), struct({}), { idempotency: "idempotent" }),
});

export const Sessions = service("birds.Sessions", {
  /** Returns a session token, or null if the name or password is wrong. */
  create: unary(struct({ name: string, password: string }), nullable(string)),
  getUser: unary(string, nullable(string), { idempotency: "safe" }),
  delete: unary(string, bool, { idempotency: "safe" }),
});
