import {
  array,
  bool,
  bytes,
  createClient,
  createServer,
  f64,
  type Infer,
  type Observer,
  serverStream,
  service,
  string,
  struct,
  type Transport,
  u32,
  uint,
  unary,
} from "pipit";
import { chunkBytes, type System } from "./system.ts";

/* Pipit with all its defaults: deadlines, retries, limits, flow control, balancing. */

const Address = struct({ street: string, city: string, zip: string, country: string });
const Item = struct({ sku: string, name: string, quantity: u32, price: f64 });
const Order = struct({
  id: uint,
  customer: string,
  email: string,
  status: string,
  currency: string,
  total: f64,
  tax: f64,
  discount: f64,
  paid: bool,
  priority: u32,
  createdAt: uint,
  updatedAt: uint,
  note: string,
  coupon: string,
  channel: string,
  warehouse: string,
  weight: f64,
  address: Address,
  tags: array(string),
  items: array(Item),
});

const Count = struct({ count: u32 });

const Bench = service("bench.Bench", {
  tiny: unary(struct({ name: string }), struct({ message: string }), { idempotency: "safe" }),
  order: unary(Order, Order, { idempotency: "safe" }),
  blob: unary(bytes, bytes, { idempotency: "safe" }),
  ticks: serverStream(Count, struct({ n: u32, value: f64 })),
  bulk: serverStream(Count, bytes),
});

export const pipit: System = pipitOver("Pipit", () => undefined);

/** Pipit with an observer on each side that counts calls. */
export const pipitObserved: System = pipitOver("Pipit with observers", () => undefined, { observer: counter() });

interface Extras {
  readonly observer?: Observer | undefined;
}

function counter(): Observer {
  let calls = 0;
  // Made once: `tsx` names each function when it is made, which costs as much as a call.
  const watch = { onEnd: () => void calls++ };
  return { clientCall: () => watch, serverCall: () => watch };
}

export function pipitOver(name: string, transport: () => Transport | undefined, { observer }: Extras = {}): System {
  return {
    name,
    async serve() {
      const chunk = new Uint8Array(chunkBytes).fill(1);
      const server = createServer({ observer });
      server.handle(Bench, {
        tiny: ({ name }) => ({ message: `Hello, ${name}!` }),
        order: (order: Infer<typeof Order>) => order,
        blob: (data) => data,
        async *ticks({ count }) {
          for (let n = 0; n < count; n++) yield { n, value: n / 2 };
        },
        async *bulk({ count }) {
          for (let n = 0; n < count; n++) yield chunk;
        },
      });
      const { port } = await server.listen({ port: 0, transport: transport() });
      return port;
    },
    async connect(port) {
      const client = createClient({ target: `127.0.0.1:${port}`, transport: transport(), observer });
      const bench = client.service(Bench);
      return {
        tiny: (name) => bench.tiny({ name }),
        order: (order) => bench.order(order),
        blob: (data) => bench.blob(data),
        async ticks(count) {
          let seen = 0;
          for await (const _ of bench.ticks({ count })) seen++;
          return seen;
        },
        async bulk(count) {
          let size = 0;
          for await (const data of bench.bulk({ count })) size += data.length;
          return size;
        },
        close: () => client.close(),
      };
    },
  };
}
