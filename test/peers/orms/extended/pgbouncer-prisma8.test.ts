import { prisma8OnPostgres } from "../libraries.ts";
import { testLibrary } from "../suite.ts";

await testLibrary(prisma8OnPostgres, { pgBouncer: true });
