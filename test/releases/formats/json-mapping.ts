import type { Format } from "../fixtures.ts";
import type { Ports } from "../programs/web-server.ts";
import type { Releases } from "../releases.ts";
import type { Release } from "../sources.ts";

type Answer = readonly [status: number, body: string];

const day = "2030-01-31T12:00:00.000Z";

/** What curl sends to each method, and the status of the response. */
export const requests: readonly (readonly [method: string, status: number, body: unknown])[] = [
  [
    "echo",
    200,
    {
      id: 42,
      item: "tea",
      prices: [1.5, "NaN"],
      state: "open",
      placedAt: "2030-01-31T13:00:00+01:00",
      photo: "_-8",
      coupon: null,
      tags: ["gift"],
      shelves: [[9, "top"]],
      payment: { type: "card", value: "1234" },
      unknown: true,
    },
  ],
  ["signUp", 200, { name: "Åda", day, visits: "9007199254740993" }],
  ["untyped", 200, { day, nested: [{ $type: "Date", value: day }], json: 1, meta: { values: ["bigint"] } }],
  ["refuse", 400, ""],
];

/** Starts a server of a release, and returns a function that posts JSON to it, and gives the status and the body. */
export async function serve(releases: Releases, release: Release) {
  const ports = (await releases.start(release, "web-server")).last as Ports;
  return async (method: string, body: string): Promise<Answer> => {
    const init = { method: "POST", headers: { "content-type": "application/json" }, body };
    const response = await fetch(`http://127.0.0.1:${ports.http}/earlier.Web/${method}`, init);
    return [response.status, await response.text()];
  };
}

/** The answer to each request, by its method. */
export const jsonMapping: Format<Record<string, Answer>> = {
  name: "json-mapping",
  since: "1.0",
  async write(releases, release) {
    const post = await serve(releases, release);
    const answers: Record<string, Answer> = {};
    for (const [method, , body] of requests) answers[method] = await post(method, JSON.stringify(body));
    return answers;
  },
};
