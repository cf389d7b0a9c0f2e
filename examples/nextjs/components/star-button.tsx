import { queryOptions, useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { queries } from "@/lib/client";

// TanStack's `queryOptions` tags the key with the reply's type, so that `setQueryData` is typed.
const starsQuery = queryOptions({
  ...queries.getStars.queryOptions(),
  gcTime: 0, // the next user must not see these stars
});
const { queryKey } = starsQuery;

/** An optimistic update: the star changes at once, and changes back if the call fails. */
export function StarButton({ id, species }: { id: number; species: string }) {
  const queryClient = useQueryClient();
  const { data: stars } = useQuery(starsQuery);

  function showStar(isStarred: boolean) {
    queryClient.setQueryData(queryKey, (ids = []) => (isStarred ? [...ids, id] : ids.filter((other) => other !== id)));
  }

  const { mutate } = useMutation({
    ...queries.setStar.mutationOptions(),
    scope: { id: "stars" }, // sends quick clicks in order
    async onMutate({ isStarred }) {
      await queryClient.cancelQueries({ queryKey }); // a refetch in progress would undo the change
      showStar(isStarred);
    },
    onError: (_error, { isStarred }) => showStar(!isStarred),
    onSettled() {
      const isLast = queryClient.isMutating({ mutationKey: queries.setStar.queryKey() }) === 1;
      if (isLast) void queryClient.invalidateQueries({ queryKey });
    },
  });

  const isStarred = stars?.includes(id) ?? false;
  return (
    <button
      className="secondary star"
      aria-label={`Star ${species}`}
      aria-pressed={isStarred}
      disabled={!stars}
      onClick={() => mutate({ id, isStarred: !isStarred })}
    >
      {isStarred ? "★" : "☆"}
    </button>
  );
}
