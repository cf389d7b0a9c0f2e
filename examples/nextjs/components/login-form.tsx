"use client";

import { useMutation } from "@tanstack/react-query";
import { useRouter } from "next/navigation";
import type { SubmitEvent } from "react";
import { queries } from "@/lib/client";
import { Field, FormError } from "./form";

export function LoginForm() {
  const router = useRouter();
  const { mutate, error, isPending } = useMutation({
    ...queries.logIn.mutationOptions(),
    onSuccess: () => router.refresh(), // renders the server component again, with the new cookie
  });

  function submit(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    mutate({ name: form.get("name") as string, password: form.get("password") as string });
  }

  return (
    <form method="post" onSubmit={submit}>
      <h2>Log in to report a bird</h2>
      <Field label="Name" name="name" autoComplete="username" error={error} />
      <Field label="Password" name="password" type="password" autoComplete="current-password" error={error} />
      {error?.error === "wrongPassword" ? <p role="alert">Wrong name or password</p> : <FormError error={error} />}
      <button disabled={isPending}>Log in</button>
      <small>Try ada or bob, with the password meadow.</small>
    </form>
  );
}
