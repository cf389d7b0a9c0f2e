import { service, struct, temporal, unary } from "pipit";
import * as z from "zod";
import { timeFields } from "../../../packages/conformance/test/support/temporal-values.ts";

const ZodTimes: z.ZodType = z.object(timeFields((type) => z.instanceof(type)));
const Times = struct(timeFields((type) => temporal(type)));

/** Carries a value of each Temporal class in each way. */
export const Clock = service("browser.Clock", {
  zod: unary(ZodTimes, ZodTimes),
  codec: unary(Times, Times),
  types: unary(),
});
