"use client";

import { useSuspenseInfiniteQuery } from "@tanstack/react-query";
import type { Sighting } from "@/backend/contract";
import { board } from "@/lib/client";
import { sightingsQuery } from "@/lib/queries";
import { StarButton } from "./star-button";
import { useNewSightings } from "./use-new-sightings";

export function SightingList({ canStar }: { canStar: boolean }) {
  const { data, fetchNextPage, hasNextPage, isFetching, isError } = useSuspenseInfiniteQuery(sightingsQuery(board));
  const loaded = data.pages.flatMap((page) => page.sightings);
  const live = useNewSightings(loaded[0]?.id ?? 0);

  return (
    <section>
      <h2>Latest sightings</h2>
      {(isError || live.hasFailed) && <p role="alert">The list could not be updated.</p>}
      <ol>
        {[...live.sightings, ...loaded].map((sighting) => (
          <Row key={sighting.id} {...sighting} canStar={canStar} />
        ))}
      </ol>
      {hasNextPage && (
        <button className="secondary" disabled={isFetching} onClick={() => fetchNextPage()}>
          Load more
        </button>
      )}
    </section>
  );
}

// A fixed locale and time zone give the same text on the server and in the browser.
const dateFormat = new Intl.DateTimeFormat("en-US", { dateStyle: "medium", timeZone: "UTC" });

function Row({ id, species, place, count, observer, seenAt, hasPhoto, canStar }: Sighting & { canStar: boolean }) {
  return (
    <li>
      {hasPhoto ? <img src={`/photos/${id}`} alt={species} /> : <span className="no-photo" />}
      <div>
        <h3>{species}</h3>
        <small>
          {place} · {observer} · <time dateTime={seenAt.toISOString()}>{dateFormat.format(seenAt)}</time>
        </small>
      </div>
      <span className="count">
        ×{count}
        {canStar && <StarButton id={id} species={species} />}
      </span>
    </li>
  );
}
