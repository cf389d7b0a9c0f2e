// Tested in packages/http/test/lost-items.test.ts.
import type { IncomingMessage } from "node:http";
import type { Clock } from "@pipit/core";
import { getOrInsert } from "@pipit/core/internal";
import { PingBarrier } from "@pipit/grpc/internal";

/** What this file uses of the classes of node:http2. */
interface Http2Session {
  readonly destroyed: boolean;
  ping(payload: Uint8Array, onAnswer: () => void): void;
}

interface Http2Request {
  readonly stream?: { readonly closed: boolean; readonly session?: Http2Session };
}

const barriers = new WeakMap<Http2Session, PingBarrier>();

/**
 * Calls `onEnd` once the end of a request on a node:http2 server is known not to be the start of a cancellation.
 * For a request of any other server, that is at once.
 */
export function confirmEnd(request: IncomingMessage, clock: Clock, onEnd: () => void): void {
  const { stream } = request as Http2Request;
  if (stream?.session === undefined || stream.session.destroyed) return onEnd();
  const { session } = stream;
  getOrInsert(barriers, session, () => createBarrier(session, clock)).add(stream, onEnd);
}

function createBarrier(session: Http2Session, clock: Clock): PingBarrier {
  const barrier: PingBarrier = new PingBarrier({
    ping(payload) {
      // A closing session fails the PING, although its uploads may still complete. So a failure counts as an answer.
      const onAnswer = (): void => {
        barrier.onPong(payload);
        clock.after(0, () => barrier.afterRead());
      };
      if (session.destroyed) onAnswer();
      else session.ping(payload, onAnswer);
    },
  });
  return barrier;
}
