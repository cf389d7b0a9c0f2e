import { pgOnPostgres } from "../libraries.ts";
import { testLibrary } from "../suite.ts";

await testLibrary(pgOnPostgres);
