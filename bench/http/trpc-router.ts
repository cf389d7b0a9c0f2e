import { initTRPC } from "@trpc/server";
import { echo, hello, samples } from "./messages.ts";
import { zodOf } from "./zod.ts";

const t = initTRPC.create();

/** The tRPC router of the HTTP benchmarks. */
export const router = t.router({
  hello: t.procedure
    .input(zodOf(samples.hello.request))
    .output(zodOf(samples.hello.reply))
    .mutation(({ input }) => hello(input)),
  echo: t.procedure
    .input(zodOf(samples.echo.request))
    .output(zodOf(samples.echo.reply))
    .mutation(({ input }) => echo(input)),
});
