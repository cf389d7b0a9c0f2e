import { date, service, string, struct, unary } from "pipit";
import * as z from "zod";

/* The contract of cli.test.ts, which the server and `--contract` load with the packages of their own release. */

export const Calendar = service("test.Calendar", {
  ofCodec: unary(struct({ day: date }), string),
  ofZod: unary(z.object({ name: z.string(), greeting: z.string().default("private") }), z.string()),
  ofZodDate: unary(z.object({ day: z.date() }), z.string()),
});
