// The API for pages. Its requests come from browsers, so Zod validates them.
import { array, nullable, serverStream, service, string, struct, u32, unary } from "pipit";
import * as z from "zod";
import { Page, Sighting } from "@/backend/contract";

const Empty = struct({});
const Id = z.uint32();

const Credentials = z.object({
  name: z.string().trim().toLowerCase().min(1, "Enter your name"),
  password: z.string().min(1, "Enter your password").max(200),
});

const NewSighting = z.object({
  species: z.string().trim().min(1, "Enter the species").max(60, "Use at most 60 characters"),
  place: z.string().trim().min(1, "Enter the place").max(60, "Use at most 60 characters"),
  count: z.int("Enter a whole number").min(1, "Count at least one bird").max(100_000, "Count at most 100,000 birds"),
  photo: z
    .file()
    .max(3_000_000, "Choose a photo of at most 3 MB")
    .mime(["image/jpeg", "image/png", "image/webp"], "Choose a JPEG, PNG or WebP image")
    .optional(),
});

export const Board = service("birds.Board", {
  logIn: unary(Credentials, Empty, { access: "public", errors: { wrongPassword: Empty } }),
  logOut: unary(Empty, Empty, { access: "public" }),
  getUser: unary(Empty, nullable(string), { access: "public" }),
  list: unary(z.object({ before: Id.optional() }), Page, { access: "public" }),
  watch: serverStream(z.object({ after: Id }), Sighting, { access: "public", subscription: true }),
  add: unary(NewSighting, Sighting, { access: "user" }),
  getStars: unary(Empty, array(u32), { access: "user" }),
  setStar: unary(z.object({ id: Id, isStarred: z.boolean() }), Empty, { access: "user" }),
});
