// A process of `gateway.ts`. `program.ts SCHEMA ends` is the caller and the backend. `program.ts SCHEMA handwritten PORT`
// and `program.ts SCHEMA forward PORT` are gateways, which identify the user and send the user's id to the backend.
import assert from "node:assert/strict";
import { createClient, createServer, forward, array, RpcError, service, string, struct, u32, unary } from "pipit";
import * as z from "zod";
import { cycle } from "../support/cycle.ts";
import { variedAscii, variedText } from "../support/varied-text.ts";

/** Asks the caller for `count` calls to the gateway on `port`. */
export interface Load {
  readonly port: number;
  readonly count: number;
}

const [schema, role, backendPort] = process.argv.slice(2);
const inFlight = 64;

const nextCart = cycle(
  Array.from({ length: 80 }, (_, i) => ({
    customer: variedText(i, 8 + (i % 13)).trim(),
    currency: i % 3 === 0 ? "USD" : "EUR",
    lines: Array.from({ length: 1 + (i % 5) }, (_line, k) => ({ sku: variedAscii(i + k, 6 + 2 * k), count: 1 + k })),
  })),
);
const quoteFor = ({ customer, lines }: ReturnType<typeof nextCart>) => ({
  id: `q-${customer}`,
  totalCents: 1450 * lines.length,
  lines,
});

const Lines = array(struct({ sku: string, count: u32 }));
const ZodLines = z.array(z.object({ sku: z.string().min(1), count: z.int().positive() }));
const withCodecs = unary(
  struct({ customer: string, currency: string, lines: Lines }),
  struct({ id: string, totalCents: u32, lines: Lines }),
);
const withZod = unary(
  z.object({ customer: z.string().trim(), currency: z.enum(["EUR", "USD"]), lines: ZodLines }),
  z.object({ id: z.string(), totalCents: z.int(), lines: ZodLines }),
);
const Shop = service("bench.Shop", {
  quote: schema === "Zod" ? (withZod as unknown as typeof withCodecs) : withCodecs,
});

async function serveBackend(): Promise<number> {
  const server = createServer().handle(Shop, {
    quote(cart, { metadata }) {
      assert.equal(metadata.text("x-user"), "ada");
      return quoteFor(cart);
    },
  });
  return (await server.listen()).port;
}

async function serveGateway(): Promise<number> {
  const client = createClient({ target: `127.0.0.1:${backendPort}` });
  const sessions = new Map<string | undefined, { readonly id: string }>([["Bearer token", { id: "ada" }]]);
  const server = createServer({ identify: ({ metadata }) => sessions.get(metadata.text("authorization")) });
  if (role === "forward") {
    server.handle(Shop, forward(client, Shop, { metadata: ({ user }) => ({ "x-user": user.id }) }));
  } else {
    const backend = client.service(Shop);
    server.handle(Shop, {
      quote: (request, { user }) =>
        backend
          .quote(request, { metadata: { "x-user": user.id } })
          .catch((error: unknown) => Promise.reject(RpcError.forward(error))),
    });
  }
  return (await server.listen()).port;
}

async function call({ port, count }: Load): Promise<void> {
  await using client = createClient({ target: `127.0.0.1:${port}` });
  const shop = client.service(Shop, { metadata: { authorization: "Bearer token" } });
  const cart = nextCart();
  assert.deepEqual(await shop.quote(cart), quoteFor(cart));
  let left = count - 1;
  const loop = async (): Promise<void> => {
    while (left-- > 0) await shop.quote(nextCart());
  };
  await Promise.all(Array.from({ length: inFlight }, loop));
}

/** Returns the CPU time so far in microseconds, after making the calls of a load. */
async function answer(message: "cpu" | Load): Promise<number> {
  if (message !== "cpu") await call(message);
  const { user, system } = process.cpuUsage();
  return user + system;
}

process.on("message", (message: "cpu" | Load) => void answer(message).then((result) => process.send?.(result)));
process.on("disconnect", () => process.exit());
process.send?.(role === "ends" ? await serveBackend() : await serveGateway());
