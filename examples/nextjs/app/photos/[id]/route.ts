import { notFound } from "next/navigation";
import { sightings } from "@/lib/backend";

export async function GET(_request: Request, context: RouteContext<"/photos/[id]">) {
  const { id } = await context.params;
  const photo = /^\d{1,9}$/.test(id) ? await sightings.getPhoto(Number(id)) : null;
  if (!photo) notFound();
  // The uploader chose the type. The contract allows only images, and `nosniff` holds the browser to that.
  const headers = { "content-type": photo.type, "x-content-type-options": "nosniff" };
  return new Response(new Uint8Array(photo.data), { headers });
}
