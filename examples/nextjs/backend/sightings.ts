import { EventEmitter, once } from "node:events";
import { type Implementation, RpcError } from "pipit";
import type { Photo, Sighting, Sightings } from "./contract";

const samples = [
  ["Meadow pipit", "Heath Lane", 4, "ada"],
  ["Grey heron", "Mill Pond", 1, "bob"],
  ["Goldfinch", "Station allotments", 12, "ada"],
  ["Kingfisher", "Old weir", 1, "bob"],
  ["Lapwing", "North marsh", 40, "ada"],
  ["Barn owl", "Church Farm", 1, "ada"],
  ["Tree pipit", "Birch Wood", 2, "bob"],
  ["Curlew", "North marsh", 7, "bob"],
] as const;

// These stand in for database tables. The sighting with id 1 is at index 0.
const rows: Sighting[] = samples.map(([species, place, count, observer], i) => {
  const seenAt = new Date(Date.now() - (samples.length - i) * 24 * 60 * 60 * 1000);
  return { id: i + 1, species, place, count, observer, seenAt, hasPhoto: false };
});
const photos = new Map<number, Photo>();
const stars = new Map<string, number[]>();
const events = new EventEmitter().setMaxListeners(0);

export const sightings: Implementation<typeof Sightings> = {
  list({ before = Infinity, limit }) {
    const older = rows.filter(({ id }) => id < before).reverse();
    return { sightings: older.slice(0, limit), next: older.length > limit ? older[limit - 1].id : null };
  },

  add({ photo, ...details }) {
    const sighting = { ...details, id: rows.length + 1, seenAt: new Date(), hasPhoto: photo !== undefined };
    if (photo) photos.set(sighting.id, photo);
    rows.push(sighting);
    events.emit("added");
    return sighting;
  },

  getPhoto: (id) => photos.get(id) ?? null,

  getStars: (user) => stars.get(user) ?? [],

  setStar({ user, id, isStarred }) {
    if (!rows[id - 1]) throw new RpcError("not_found", `No sighting ${id}`);
    const others = (stars.get(user) ?? []).filter((other) => other !== id);
    stars.set(user, isStarred ? [...others, id] : others);
    return {};
  },

  // Starts with the sightings that the caller has missed, so a stream can resume without a gap.
  async *watch({ after }, { signal }) {
    for (let index = after; ; index++) {
      while (index >= rows.length) await once(events, "added", { signal });
      yield rows[index];
    }
  },
};
