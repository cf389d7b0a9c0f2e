"use client";

import { useMutation } from "@tanstack/react-query";
import type { SubmitEvent } from "react";
import { queries } from "@/lib/client";
import { Field, FormError } from "./form";

export function SightingForm() {
  const { mutate, error, isPending } = useMutation(queries.add.mutationOptions({ timeoutMs: 60_000 }));

  function submit(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault();
    const element = event.currentTarget;
    const form = new FormData(element);
    const photo = form.get("photo") as File;
    const sighting = {
      species: form.get("species") as string,
      place: form.get("place") as string,
      count: Number(form.get("count")),
      photo: photo.name ? photo : undefined, // an empty input yields a nameless file
    };
    // The list gets the new sighting from its stream, as in every other browser.
    mutate(sighting, { onSuccess: () => element.reset() });
  }

  return (
    <form method="post" onSubmit={submit} noValidate>
      <h2>Report a bird</h2>
      <Field label="Species" name="species" error={error} />
      <Field label="Place" name="place" error={error} />
      <Field label="Count" name="count" type="number" defaultValue={1} error={error} />
      <Field label="Photo (optional)" name="photo" type="file" accept="image/jpeg,image/png,image/webp" error={error} />
      <FormError error={error} />
      <button disabled={isPending}>Report</button>
    </form>
  );
}
