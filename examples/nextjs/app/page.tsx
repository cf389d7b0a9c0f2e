import { dehydrate, HydrationBoundary, QueryClient } from "@tanstack/react-query";
import { LoginForm } from "@/components/login-form";
import { LogoutButton } from "@/components/logout-button";
import { SightingForm } from "@/components/sighting-form";
import { SightingList } from "@/components/sighting-list";
import { sightingsQuery } from "@/lib/queries";
import { board } from "@/lib/server";

// A server component: the HTML already has the user and the first page of the list.
export default async function Home() {
  const queryClient = new QueryClient();
  const [user] = await Promise.all([board.getUser({}), queryClient.fetchInfiniteQuery(sightingsQuery(board))]);

  return (
    <>
      <header>
        <h1>Sightings</h1>
        {user && (
          <p>
            Logged in as <strong>{user}</strong> <LogoutButton />
          </p>
        )}
      </header>
      <main>
        {user ? <SightingForm /> : <LoginForm />}
        <HydrationBoundary state={dehydrate(queryClient)}>
          <SightingList canStar={user !== null} />
        </HydrationBoundary>
      </main>
    </>
  );
}
