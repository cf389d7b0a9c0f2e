import { prismaOnPostgres } from "../libraries.ts";
import { testLibrary } from "../suite.ts";

await testLibrary(prismaOnPostgres, { pgBouncer: true });
