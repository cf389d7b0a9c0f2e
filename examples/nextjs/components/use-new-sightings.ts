import { resumeStream } from "pipit";
import { useEffect, useState } from "react";
import type { Sighting } from "@/backend/contract";
import { board } from "@/lib/client";

/** Subscribes to the sightings after the id `after`, and returns them newest first. Reconnects without missing any. */
export function useNewSightings(after: number) {
  const [sightings, setSightings] = useState<Sighting[]>([]);
  const [hasFailed, setHasFailed] = useState(false);

  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    async function subscribe() {
      for await (const sighting of resumeStream(board.watch, (last) => ({ after: last?.id ?? after }), { signal })) {
        setSightings((older) => [sighting, ...older]);
      }
    }
    subscribe().catch(() => signal.aborted || setHasFailed(true));
    return () => {
      controller.abort();
      setSightings([]);
      setHasFailed(false);
    };
  }, [after]);

  return { sightings: sightings.filter(({ id }) => id > after), hasFailed };
}
