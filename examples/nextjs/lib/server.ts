import "server-only";
import { cookies, headers } from "next/headers";
import { createServer, type Observer, RpcError } from "pipit";
import { createLocalClient, httpHandler } from "pipit/http";
import { sessions, sightings } from "./backend";
import { Board } from "./contract";

const sessionToken = async () => (await cookies()).get("session")?.value;

// An observer also sees the calls that are rejected before any interceptor runs.
const accessLog: Observer = {
  serverCall() {
    const start = performance.now();
    return {
      onEnd({ method, user }, code) {
        console.log(method.name, code ?? "ok", user ?? "-", `${Math.round(performance.now() - start)} ms`);
      },
    };
  },
};

const server = createServer({
  observer: accessLog,
  async identify() {
    const token = await sessionToken();
    return token && sessions.getUser(token);
  },
  // Methods whose `access` is not "public" fail with `unauthenticated` without a user.
  publicMethods: ["declared"],
}).handle(Board, {
  async logIn(credentials, { error }) {
    const token = await sessions.create(credentials);
    if (!token) throw error("wrongPassword", {}, { code: "unauthenticated" });
    const secure = process.env.NODE_ENV === "production";
    (await cookies()).set("session", token, { httpOnly: true, sameSite: "lax", secure });
    return {};
  },

  async logOut() {
    const token = await sessionToken();
    if (token) await sessions.delete(token);
    (await cookies()).delete("session");
    return {};
  },

  getUser: (_, { user }) => user ?? null,

  // Calls to the backend inherit the deadline, and are cancelled when the browser leaves.
  list: ({ before }) => sightings.list({ before, limit: 5 }),
  watch: ({ after }) => sightings.watch({ after }),
  getStars: (_, { user }) => sightings.getStars(user),
  // The browser chose the id, so it gets the backend's `not_found`. Uncaught, that would become `internal`.
  setStar: (star, { user }) =>
    sightings.setStar({ ...star, user }).catch((error) => Promise.reject(RpcError.forward(error))),

  async add({ photo, ...details }, { user }) {
    const stored = photo && { type: photo.type, data: new Uint8Array(await photo.arrayBuffer()) };
    return sightings.add({ ...details, observer: user, photo: stored });
  },
});

// The next sighting may take hours, so streams send their headers early. Set their cookies before the first `await`.
export const rpc = httpHandler(server, { flushHeaders: true });

/** The client for server components. It calls the handlers in this process, as the user who requested the page. */
export const board = createLocalClient(Board, rpc, { headers });
