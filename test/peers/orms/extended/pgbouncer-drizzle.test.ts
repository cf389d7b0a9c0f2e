import { drizzleOnPostgres } from "../libraries.ts";
import { testLibrary } from "../suite.ts";

await testLibrary(drizzleOnPostgres, { pgBouncer: true });
