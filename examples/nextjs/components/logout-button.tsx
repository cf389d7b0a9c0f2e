"use client";

import { useMutation } from "@tanstack/react-query";
import { useRouter } from "next/navigation";
import { queries } from "@/lib/client";

export function LogoutButton() {
  const router = useRouter();
  const logOut = useMutation({ ...queries.logOut.mutationOptions(), onSuccess: () => router.refresh() });
  return (
    <button className="secondary" disabled={logOut.isPending} onClick={() => logOut.mutate({})}>
      {logOut.isError ? "Retry logging out" : "Log out"}
    </button>
  );
}
