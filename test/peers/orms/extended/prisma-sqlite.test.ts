import { prismaOnSqlite } from "../libraries.ts";
import { testLibrary } from "../suite.ts";

await testLibrary(prismaOnSqlite);
