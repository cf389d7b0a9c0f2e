// What the programs of `docs/systemd-and-pm2.md` import as `./quotes.js`. The handlers answer with the process id.
import { service } from "pipit";
import { Probe } from "../../../../packages/conformance/test/support/contracts.ts";

export const Quotes = service(Probe.name, { plain: Probe.methods.plain });
export const handlers = { plain: (): { text: string } => ({ text: String(process.pid) }) };
export const identify = (): string => "anyone";
