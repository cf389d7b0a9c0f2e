import { serverStream, service, string, struct, u32, unary } from "pipit";

const Tally = struct({ option: string, votes: u32 });

/** The contract, which the server and the page both import. */
export const Poll = service("poll.Poll", {
  vote: unary(struct({ option: string }), Tally),
  /** Sends the tally of every option, and then each change. */
  watch: serverStream(struct({}), Tally, { subscription: true }),
});
