import { inspect } from "node:util";
import { array, optional, type RpcError, serverStream, service, string, struct, u32, unary } from "pipit";
import * as v from "valibot";
import { z } from "zod";
import { itemsOf, type Program, replyOrCode } from "./program.ts";
import { overSockets } from "./sockets.ts";

const Patch = z.object({ name: z.string(), email: z.string().nullable() }).partial();
type Patch = z.infer<typeof Patch>;

const Users = service("compared.Users", {
  zod: unary(Patch, string),
  valibot: unary(v.partial(v.object({ name: v.string(), email: v.nullable(v.string()) })), string),
  untyped: unary<Patch, Patch>(),
  codec: unary(struct({ name: optional(string), email: optional(string) }), string),
});

const Rows = service("compared.Rows", {
  zod: unary(u32, Patch),
  untyped: unary<number, Patch>(),
  stream: serverStream(u32, Patch),
});

const Echo = service("compared.Echo", {
  untyped: unary<unknown, { received: string; value: unknown }>(),
  requiredKey: unary(v.object({ note: v.undefinedable(v.string()) }), string),
});

const Signup = z.object({
  name: z.string().trim().min(2),
  age: z.coerce.number().min(18),
  plan: z.string().default("free"),
});
const Accounts = service("compared.Accounts", {
  signUp: unary(Signup, z.object({ name: z.string(), age: z.number(), plan: z.string() })),
  import: unary(z.array(Signup), u32),
  createdAt: unary(
    u32,
    z.string().transform((text) => new Date(text)),
  ),
  fail: unary(string, string, { errors: { taken: struct({ by: string }) } }),
});

class Login {
  readonly #hash: string | undefined;
  constructor(hash?: string) {
    this.#hash = hash;
  }
  get hasPassword(): boolean {
    return this.#hash !== undefined;
  }
}

class AnonymousPost {
  readonly author = { name: "Ada", email: "ada@example.com" };
  toJSON(): object {
    return { author: { name: "Anonymous" } };
  }
}

const Entities = service("compared.Entities", {
  login: unary(u32, z.object({ hasPassword: z.boolean() })),
  post: unary(u32, z.object({ author: z.object({ name: z.string(), email: z.string() }) })),
});

const Post = struct({ title: string, tags: optional(array(string), { default: [] }) });

/** Programs about the values that handlers and callers receive. */
export const valuePrograms: Readonly<Record<string, Program>> = {
  "partial updates": overSockets(Users, (server) => {
    const merge = (patch: Patch): Patch => ({ name: "Old", email: "kept", ...patch });
    const emailAfter = (patch: Patch): string => merge(patch).email ?? "erased";
    server.handle(Users, {
      zod: emailAfter,
      valibot: emailAfter,
      codec: emailAfter,
      untyped: (patch) => ({ email: emailAfter(patch) }),
    });
    const form = { name: "New", email: undefined };
    return async (users) => ({
      "undefined with Zod": await users.zod(form),
      "undefined with Valibot": await users.valibot(form),
      "undefined without a schema": (await users.untyped(form)).email,
      "undefined with a codec": await users.codec(form),
      absent: await users.zod({ name: "New" }),
      null: await users.zod({ email: null }),
    });
  }),

  "replies with undefined properties": overSockets(Rows, (server) => {
    const row = { name: "Ada", email: undefined };
    server.handle(Rows, { zod: () => row, untyped: () => row, stream: () => [row] });
    return async (rows) => ({
      "with Zod": await rows.zod(1),
      "without a schema": await rows.untyped(1),
      "in a stream": (await itemsOf(rows.stream(1)))[0],
    });
  }),

  "values that JSON lacks": overSockets(Echo, (server) => {
    server.handle(Echo, { untyped: (value) => ({ received: inspect(value), value }), requiredKey: () => "accepted" });
    return async (echo) => {
      const survives = async (value: unknown): Promise<boolean> => {
        const reply = await replyOrCode(echo.untyped(value));
        return (
          typeof reply === "object" && reply.received === inspect(value) && inspect(reply.value) === inspect(value)
        );
      };
      return {
        "a Date survives": await survives({ at: new Date(0) }),
        "a bigint survives": await survives({ id: 2n ** 70n }),
        "undefined survives in an array": await survives([1, undefined]),
        "undefined survives in a Map": await survives(new Map([["a", undefined]])),
        "undefined survives in a Set": await survives(new Set([undefined])),
        "undefined survives as the message": await survives(undefined),
        "undefined survives under a required key":
          (await replyOrCode(echo.requiredKey({ note: undefined }))) === "accepted",
      };
    };
  }),

  "validation and errors": overSockets(Accounts, (server) => {
    server.handle(Accounts, {
      signUp: (account) => ({ ...account, passwordHash: "secret" }),
      import: (rows) => rows.length,
      createdAt: () => "2030-01-31T12:00:00Z",
      fail(how, { error }) {
        throw how === "declared" ? error("taken", { by: "ada" }) : new Error("secret");
      },
    });
    const describe = ({ code, error, data, handled, message }: RpcError): object => ({
      code,
      error,
      data,
      handled,
      mentions: ["name", "age", "secret"].filter((word) => message.split(/\W/u).includes(word)),
    });
    const rows = Array.from({ length: 10_000 }, () => ({ name: "Ada", age: 36 }));
    return async (accounts) => ({
      "a valid form": await accounts.signUp({ name: " Ada ", age: "36" }),
      "an invalid form": await accounts.signUp({ name: "", age: 3 }).catch(describe),
      "many valid rows": await accounts.import(rows),
      "an invalid last row": await accounts.import([...rows, { name: "", age: 36 }]).catch(describe),
      "a transformed reply": await accounts.createdAt(1),
      "a declared error": await accounts.fail("declared").catch(describe),
      "an unexpected error": await accounts.fail("unexpected").catch(describe),
    });
  }),

  "entities with a toJSON": overSockets(Entities, (server) => {
    server.handle(Entities, {
      login: () => Object.assign(new Login("secret"), { toJSON: () => new Login() }),
      post: () => new AnonymousPost(),
    });
    return async (entities) => ({
      "a getter of a private field": await replyOrCode(entities.login(1)),
      "a replaced author": await replyOrCode(entities.post(1)),
    });
  }),

  "stored records": {
    async codec() {
      const stored = Post.encode({ title: "Hello" });
      Post.decode(stored).tags.push("edited");
      return {
        bytes: stored,
        "the bytes own their buffer": stored.buffer.byteLength === stored.length,
        "records have their own defaults": Post.decode(stored).tags.length === 0,
      };
    },
  },
};
