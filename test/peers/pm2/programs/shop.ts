// Replaces the shop's contract and handlers in the programs of `docs/systemd-and-pm2.md`. The handlers answer with the process id.
import { service } from "pipit";
import { Probe } from "../../../../packages/conformance/test/support/contracts.ts";

export const Shop = service(Probe.name, { plain: Probe.methods.plain, product: Probe.methods.plain });

const processId = (): { text: string } => ({ text: String(process.pid) });
export const handlers = { plain: processId, product: processId };
