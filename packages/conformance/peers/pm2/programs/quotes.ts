/** What the programs of `docs/systemd-and-pm2.md` import as `./quotes.js`: a contract, and handlers that answer with the process id. */
export { Probe as Quotes } from "../../../test/support/contracts.ts";

export const handlers = { plain: (): { text: string } => ({ text: String(process.pid) }) };
