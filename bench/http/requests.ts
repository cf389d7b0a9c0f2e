import { variedAscii } from "../support/varied-text.ts";
import { echo, hello, samples } from "./messages.ts";

/** One character beyond ASCII changes how V8 decodes and stores the whole body, so only these names have any. */
const customers = ["Ada Lovelace", "Grace Hopper", "José Müller", "山田 花子"];

/** A request, and its expected reply. */
export interface Exchange {
  readonly request: object;
  readonly reply: object;
}

let textCount = 0;

/** For each method, the requests that a server gets side by side. */
export const exchanges: Readonly<Record<keyof typeof samples, readonly Exchange[]>> = {
  hello: customers.map((name) => ({ request: { name }, reply: hello({ name }) })),
  echo: customers.map((customer) => {
    const request = { ...withOtherText(samples.echo.request), customer };
    return { request, reply: echo(request) };
  }),
};

function withOtherText<T>(sample: T): T {
  return JSON.parse(JSON.stringify(sample), (_, value: unknown) =>
    typeof value === "string" ? variedAscii(textCount++, value.length) : value,
  ) as T;
}
