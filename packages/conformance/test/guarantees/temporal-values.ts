import assert from "node:assert/strict";
import { any, type RpcError, serverStream, service, struct, temporal, unary } from "pipit";
import * as v from "valibot";
import * as z from "zod";
import { collect, failure } from "../support/outcome.ts";
import type { Guarantee } from "../support/suite.ts";
import { show, timeFields, times } from "../support/temporal-values.ts";

/** The type of Zod's schema stands for all three, which have the same values. */
const ZodTimes = z.object(timeFields((type): z.ZodType => z.instanceof(type)));
const schemas = {
  Zod: ZodTimes,
  Valibot: v.object(timeFields((type) => v.instance(type))) as never,
  "temporal()": struct(timeFields((type) => temporal(type))) as never,
};

/** A Temporal value arrives as a value of its class, or its call fails. It never silently becomes text. */
export const temporalValues: Guarantee = (it) => {
  for (const [library, Times] of Object.entries<typeof ZodTimes>(schemas)) {
    it(`Temporal values keep their class in a request and a reply of ${library}`, async (world) => {
      const Clock = service("laws.Clock", { echo: unary(Times, Times) });
      const received: unknown[] = [];
      const server = world.server().handle(Clock, { echo: (request) => (received.push(request), request) });
      const clock = world.client(await world.listen(server)).service(Clock);
      const reply = await world.run(clock.echo(times));
      assert.deepEqual(show([...received, reply]), show([times, times]));
    });

    it(`Temporal values keep their class in a stream of ${library}`, { needs: ["streams"] }, async (world) => {
      const Clock = service("laws.Clock", { watch: serverStream(Times, Times) });
      const server = world.server().handle(Clock, { watch: (request) => [request, times] });
      const clock = world.client(await world.listen(server)).service(Clock);
      const { items, error } = await world.run(collect(clock.watch(times)));
      assert.deepEqual([show(items), error], [show([times, times]), undefined]);
    });

    it(`Temporal values keep their class in an error of ${library}`, { needs: ["declared errors"] }, async (world) => {
      const Clock = service("laws.Clock", { book: unary(Times, Times, { errors: { taken: Times } }) });
      const server = world.server().handle(Clock, {
        book(request, { error }) {
          throw error("taken", request);
        },
      });
      const clock = world.client(await world.listen(server)).service(Clock);
      const { error, data } = await world.run(failure(clock.book(times)));
      assert.deepEqual([error, show(data)], ["taken", show(times)]);
    });

    it(`Temporal values keep their class in a stored reply of ${library}`, { needs: ["keys"] }, async (world) => {
      const Clock = service("laws.Clock", { book: unary(Times, Times, { idempotency: "once" }) });
      let runs = 0;
      const server = world.server().handle(Clock, { book: (request) => (runs++, request) });
      const clock = world.client(await world.listen(server)).service(Clock);
      const options = { idempotencyKey: "0b9f6c1e-52d7-4a83-9e41-7c3d5a8f2b60" };
      await world.run(clock.book(times, options));
      assert.deepEqual([show(await world.run(clock.book(times, options))), runs], [show(times), 1]);
      const later = { ...times, day: times.day.add({ days: 1 }) };
      assert.match((await world.run(failure(clock.book(later, options)))).message, /used for another request/);
    });
  }

  it("a Temporal value without a declared type keeps its class, unless Hessian2 refuses it", async (world) => {
    const [Loose, Open] = [z.object({ at: z.any() }), struct({ at: any })];
    const Clock = service("laws.Clock", { types: unary(), zod: unary(Loose, Loose), codec: unary(Open, Open) });
    const echo = <T>(request: T): T => request;
    const server = world.server().handle(Clock, { types: echo, zod: echo, codec: echo });
    const clock = world.client(await world.listen(server)).service(Clock);
    for (const method of [clock.types, clock.zod, clock.codec]) {
      const refusal = ({ code, message }: RpcError): unknown => {
        assert.match(`${code} ${message}`, /^invalid_argument .*Hessian2 cannot represent a Temporal.Instant/);
        return { at: times };
      };
      assert.deepEqual(show(await world.run(method({ at: times }).catch(refusal))), show({ at: times }));
    }
  });
};
