import { service, string, struct, unary } from "pipit";

const Text = struct({ text: string });

/** The contract that tests pass with `--contract`. */
export const Probe = service("laws.Probe", { plain: unary(Text, Text) });
