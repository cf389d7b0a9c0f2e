import { drizzle1OnPostgres } from "../libraries.ts";
import { testLibrary } from "../suite.ts";

await testLibrary(drizzle1OnPostgres);
