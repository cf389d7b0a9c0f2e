import { issuesOf, type RpcError } from "pipit";
import { type ComponentProps, useId } from "react";

/** An input that shows the server's validation issue for its `name`, if `error` has one. */
export function Field({ label, error, ...input }: { label: string; error: unknown } & ComponentProps<"input">) {
  const id = useId();
  const issue = issuesOf(error).find(({ path }) => path[0] === input.name);
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      <input id={id} aria-invalid={issue !== undefined} aria-describedby={issue && `${id}-issue`} {...input} />
      {issue && (
        <p id={`${id}-issue`} role="alert">
          {issue.message}
        </p>
      )}
    </div>
  );
}

/** Shows an error that belongs to no field. */
export function FormError({ error }: { error: RpcError | null }) {
  return error && issuesOf(error).length === 0 && <p role="alert">{messageFor(error)}</p>;
}

function messageFor({ code, retryAfterMs }: RpcError) {
  if (code === "unauthenticated") return "Your session has expired. Reload the page to log in.";
  // The client does not send a request of over 4 MiB. An overloaded server uses the same code, with `retryAfterMs`.
  if (code === "resource_exhausted" && retryAfterMs === undefined) return "The upload is too large.";
  return "Something went wrong. Please try again.";
}
