import { kyselyOnPostgres } from "../libraries.ts";
import { testLibrary } from "../suite.ts";

await testLibrary(kyselyOnPostgres, { pgBouncer: true });
