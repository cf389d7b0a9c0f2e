import assert from "node:assert/strict";
import { test } from "node:test";
import { unreadTimeoutMs } from "@pipit/connection/internal";
import { grpcWorld } from "../../test/support/grpc-world.ts";
import { ErrorCode } from "./frames.ts";
import type { Http2ServerSession } from "./server-session.ts";
import { StalledReplies } from "./stalled-replies.ts";

test("time in which the server has paused reading does not count toward a reply's stall", async () => {
  const { clock } = grpcWorld();
  const reply = { isPausable: false, closed: false, unsent: { bytes: 1_000_000 } };
  const resets: number[] = [];
  const session = {
    hasExcessReplies: true,
    unfinished: false,
    allStreams: () => [reply],
    abort(_: unknown, code: number) {
      resets.push(code);
      session.hasExcessReplies = false;
    },
  };
  const input = { isPaused: true };
  new StalledReplies(session as unknown as Http2ServerSession, clock, input).start();

  await clock.advance(3 * unreadTimeoutMs);
  assert.deepEqual(resets, [], "the client's WINDOW_UPDATE frames could not arrive");
  input.isPaused = false;
  await clock.advance(unreadTimeoutMs - 2000);
  assert.deepEqual(resets, [], "the client gets the whole timeout after the pause");
  await clock.advance(4000);
  assert.deepEqual(resets, [ErrorCode.enhanceYourCalm]);
});
